package adoption
