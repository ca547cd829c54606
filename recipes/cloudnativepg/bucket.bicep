// How the Barman Cloud plugin reaches a bucket.
import { problemIf } from '../shared/text.bicep'

func isBucketUrl(url string, parts string[]) bool =>
  contains(['http:,', 'https:,'], join(take(parts, 2), ',')) && !empty(parts[?2]) && !empty(parts[?3]) && length(split(url, ['@', '?', '#'])) == 1

@export()
@description('Objects to the parameters of a bucket, whose names begin with kind.')
func bucketProblem(kind string, url string, secretName string) string =>
  isBucketUrl(url, split(url, '/'))
    ? problemIf(empty(secretName), 'The parameter ${kind}Bucket needs ${kind}Secret.')
    : 'The parameter ${kind}Bucket must have the form https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, without keys.'

// Load balancers and machines have names under amazonaws.com too, so this also looks for a label of S3.
func isAmazonHost(host string) bool =>
  contains(host, '.amazonaws.') && !contains(host, '.elb.') && (contains(host, '.s3.') || contains(host, '.s3-'))

@export()
func isAmazon(url string) bool => isAmazonHost('.${toLower(split(url, '/')[?2] ?? '')}')

// Many buckets outside AWS refuse the checksums that its library sends by default.
var noRequestChecksums = { name: 'AWS_REQUEST_CHECKSUM_CALCULATION', value: 'when_required' }
var noResponseChecksums = { name: 'AWS_RESPONSE_CHECKSUM_VALIDATION', value: 'when_required' }

func checksumFields(url string, checksums bool) object =>
  !checksums ? { env: [noRequestChecksums, noResponseChecksums] } : isAmazon(url) ? {} : { env: [noResponseChecksums] }

@export()
@description('The spec of an ObjectStore from which nothing is deleted. The plugin\'s container gets the variables of all of them, so checksums must be the same in each.')
func storeSpec(url string, secretName string, checksums bool, resources object) object => {
  configuration: {
    endpointURL: join(take(split(url, '/'), 3), '/')
    destinationPath: 's3://${join(filter(skip(split(url, '/'), 3), part => !empty(part)), '/')}'
    s3Credentials: {
      accessKeyId: { name: secretName, key: 'accountName' }
      secretAccessKey: { name: secretName, key: 'accountKey' }
      region: { name: secretName, key: 'region' }
    }
    data: { compression: 'gzip', immediateCheckpoint: true }
    wal: { compression: 'gzip' }
  }
  instanceSidecarConfiguration: { resources: resources, ...checksumFields(url, checksums) }
}

func keyOf(secret object?, key string, default string) string =>
  empty(secret.?data[?key]) ? default : trim(replace(base64ToString(secret!.data[key]), '\u{FEFF}', ''))

func hasKey(secret object?) bool => !empty(keyOf(secret, 'accountKey', ''))

func trimmedKeys(secret object?) object => {
  accountName: keyOf(secret, 'accountName', 'radial')
  accountKey: keyOf(secret, 'accountKey', '')
  region: keyOf(secret, 'region', 'us-east-1')
}

@export()
@description('The plugin neither trims keys nor has defaults for them, so it reads a copy. That also returns with an undeleted database, and stands in for the user\'s Secret while that is missing.')
func copiedKeys(secret object?, earlierCopy object?) object => trimmedKeys(hasKey(secret) ? secret : earlierCopy)

@export()
func keysProblem(namespace string, secretName string, secret object?, earlierCopy object?) string =>
  problemIf(
    !hasKey(secret) && earlierCopy.?metadata.?annotations[?'radapp.io/copy-of'] != secretName,
    'Namespace ${namespace} has no Secret ${secretName} with the key accountKey: create it with the keys of the bucket.'
  )

@export()
func copyAnnotations(secretName string) object => {
  'radapp.io/copy-of': secretName
  'radapp.io/replace': 'accountName,accountKey,region'
}
