environment: production
container: web
recipe: photos
