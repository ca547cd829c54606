// What an entry file says about its product.

@export()
@sealed()
@description('The facts about a product that depend on no parameter.')
type Product = {
  @description('Begins the names of the objects. Another name means other objects, and thus an empty server.')
  name: string
  port: int
  @description('The id of the user and the group that run the server.')
  user: int
  shell: 'bash' | 'sh'
  @description('The request of memory for each size of the resource.')
  memory: { S: string, M: string?, L: string? }
  @description('Succeeds once the server has started.')
  startedCommand: string
  @description('Whether only the first pod accepts writes.')
  fixedPrimary: bool
  @description('Whether it needs more than the 64 MB that a container has in /dev/shm.')
  sharedMemory: bool?
  @description('Whether its start script reads MEMORY_REQUEST.')
  sizesCache: bool?
}
