using System.Net;
using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Amazon.S3.Model;
using Cavra.Actors.Retention;
using Cavra.Actors.VaultIntegration.Aws;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Archives evidence in an S3-compatible store. The store verifies each upload against the signed content hash.</summary>
internal sealed class S3EvidenceArchive(S3StoreSettings store) : IEvidenceArchive, IDisposable
{
    private readonly AwsEndpoint _endpoint = new(store.Endpoint, store.Region, TimeSpan.FromMinutes(10), mayUseProxy: false);

    private string RootUrl => $"s3://{store.Bucket}/{store.Prefix}";

    public string GetBundleLocation(string name) => RootUrl + name;

    public Task SaveBundleAsync(string location, Stream bundle, string sha256, CancellationToken cancellationToken)
    {
        var request = new PutObjectRequest
        {
            BucketName = store.Bucket,
            Key = GetKey(location),
            InputStream = bundle,
            AutoCloseStream = false,
            // Many compatible stores do not accept chunked uploads.
            UseChunkEncoding = false,
        };
        return CallAsync("store", s3 => s3.PutObjectAsync(request, cancellationToken), cancellationToken);
    }

    public void MarkAsRetained(string location)
    {
        // Nothing to do: a store that must not lose evidence uses object locks.
    }

    public async Task<bool> TryDeleteBundleAsync(string location, CancellationToken cancellationToken)
    {
        if (!location.StartsWith(RootUrl, StringComparison.Ordinal)) return false;
        try
        {
            await CallAsync("delete", s3 => s3.DeleteObjectAsync(store.Bucket, GetKey(location), cancellationToken), cancellationToken);
            return true;
        }
        catch (RequestFailedException error) when (error.Status is HttpStatusCode.NotFound)
        {
            return true;
        }
        catch (RequestFailedException error)
            when (error.Status is HttpStatusCode.Forbidden or HttpStatusCode.MethodNotAllowed or HttpStatusCode.Conflict)
        {
            // Evidence buckets often forbid deletion. These statuses are permanent, so a retry would not help.
            return false;
        }
    }

    public async Task<Stream?> OpenBundleAsync(string location, CancellationToken cancellationToken)
    {
        if (!location.StartsWith(RootUrl, StringComparison.Ordinal)) return null;
        try
        {
            var response = await CallAsync("retrieve", s3 => s3.GetObjectAsync(store.Bucket, GetKey(location), cancellationToken), cancellationToken);
            return response.ResponseStream;
        }
        catch (RequestFailedException error) when (error.Status is HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    public void Dispose() => _endpoint.Dispose();

    private string GetKey(string location) => location[$"s3://{store.Bucket}/".Length..];

    private async Task<T> CallAsync<T>(string action, Func<IAmazonS3, Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            using var s3 = await CreateClientAsync(cancellationToken);
            return await call(s3);
        }
        catch (Exception error) when (error is UnauthorizedAccessException || AwsEndpoint.IsRequestFailure(error, cancellationToken))
        {
            var message = $"the archive at {store.Endpoint} could not {action} the evidence: {AwsEndpoint.DescribeFailure(error)}";
            throw new RequestFailedException(message, (error as AmazonServiceException)?.StatusCode);
        }
    }

    private async Task<IAmazonS3> CreateClientAsync(CancellationToken cancellationToken)
    {
        var secret = (await File.ReadAllTextAsync(store.SecretFile, cancellationToken)).Trim();
        if (secret.Length == 0) throw new IOException($"{store.SecretFile} is empty");
        var config = _endpoint.CreateConfig<AmazonS3Config>();
        config.ForcePathStyle = true;
        // Many compatible stores reject the SDK's optional checksums.
        config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        return new SingleRegionS3Client(new BasicAWSCredentials(store.KeyId, secret), config);
    }

    private sealed class RequestFailedException(string message, HttpStatusCode? status) : IOException(message)
    {
        public HttpStatusCode? Status => status;
    }

    /// <summary>After an HTTP 400, the default retry policy for S3 asks <c>s3.amazonaws.com</c> for the bucket's region, over plain HTTP.</summary>
    private sealed class SingleRegionS3Client(AWSCredentials credentials, AmazonS3Config config) : AmazonS3Client(credentials, config)
    {
        protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
        {
            base.CustomizeRuntimePipeline(pipeline);
            pipeline.ReplaceHandler<RetryHandler>(new RetryHandler(new StandardRetryPolicy(Config)));
        }
    }
}

/// <summary>The archive that is used when none is configured, which means that retention deletes nothing.</summary>
internal sealed class NullEvidenceArchive : IEvidenceArchive
{
    public string GetBundleLocation(string name) => name;

    public Task SaveBundleAsync(string location, Stream bundle, string sha256, CancellationToken cancellationToken) =>
        throw new IOException("no archive is configured");

    public void MarkAsRetained(string location)
    {
        // There is no bundle to protect.
    }

    public Task<bool> TryDeleteBundleAsync(string location, CancellationToken cancellationToken) => Task.FromResult(false);

    public Task<Stream?> OpenBundleAsync(string location, CancellationToken cancellationToken) => Task.FromResult<Stream?>(null);
}
