webImage: example.com/web:1
