using System.Net;
using System.Xml;
using Amazon.Runtime;

namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>Confines a client of the AWS SDK to one configured address (ADR 58).</summary>
public sealed class AwsEndpoint : HttpClientFactory, IDisposable
{
    private const int MaxRetries = 2;
    private const int MaxMessageLength = 500;

    private readonly Uri _address;
    private readonly string _region;
    private readonly HttpClient _http;

    /// <param name="timeout">The limit for each attempt.</param>
    /// <param name="mayUseProxy">Whether <c>HTTPS_PROXY</c> applies. It never applies to a service on this machine.</param>
    public AwsEndpoint(Uri address, string region, TimeSpan timeout, bool mayUseProxy)
    {
        _address = address;
        _region = region;
        var transport = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = mayUseProxy && !address.IsLoopback };
        _http = new(new SingleAddressHandler(address, transport)) { Timeout = timeout };
    }

    /// <summary>Returns whether the SDK threw the error because a request failed.</summary>
    public static bool IsRequestFailure(Exception error, CancellationToken cancellationToken) => error switch
    {
        OperationCanceledException => !cancellationToken.IsCancellationRequested,
        HttpRequestException or TimeoutException or IOException => true,
        _ => error is AmazonServiceException or AmazonClientException or XmlException or FormatException,
    };

    /// <summary>Describes a failed request, with AWS's own code and message if there was a response.</summary>
    /// <param name="sentToken">A token that the request contained, and that the response may quote.</param>
    public static string DescribeFailure(Exception error, string? sentToken = null)
    {
        // The SDK quotes a response that it cannot parse, which may contain credentials.
        if (error is AmazonUnmarshallingException unreadable)
            return $"HTTP {(int)unreadable.StatusCode} with an unreadable response";
        if (error is XmlException or FormatException)
            return "the response is unreadable";
        if (error is not AmazonServiceException { StatusCode: >= HttpStatusCode.Continue } refusal)
            return error.GetBaseException().Message;
        if (string.IsNullOrEmpty(refusal.ErrorCode))
            return $"HTTP {(int)refusal.StatusCode}";

        // After its first line, the message for a wrong signature quotes the request.
        var text = $"HTTP {(int)refusal.StatusCode} ({refusal.ErrorCode}): {refusal.Message}".Split('\r', '\n')[0];
        if (!string.IsNullOrEmpty(sentToken))
            text = text.Replace(sentToken, "***", StringComparison.Ordinal);
        return text[..Math.Min(text.Length, MaxMessageLength)];
    }

    /// <summary>Sets every option for which the SDK would otherwise ask the instance metadata service or choose another address.</summary>
    public T CreateConfig<T>()
        where T : ClientConfig, new()
    {
        return new()
        {
            ServiceURL = _address.AbsoluteUri,
            AuthenticationRegion = _region,
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            UseFIPSEndpoint = false,
            UseDualstackEndpoint = false,
            RetryMode = RequestRetryMode.Standard,
            MaxErrorRetry = MaxRetries,
            HttpClientFactory = this,
        };
    }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => _http;

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public void Dispose() => _http.Dispose();

    private sealed class SingleAddressHandler(Uri address, HttpMessageHandler transport) : DelegatingHandler(transport)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.Authority != address.Authority)
                throw new AmazonClientException($"{request.RequestUri.Authority} is not the configured endpoint");
            var response = await base.SendAsync(request, cancellationToken);
            if (response.StatusCode != HttpStatusCode.TemporaryRedirect)
                return response;

            // The S3 client would follow this redirect.
            response.Dispose();
            throw new AmazonClientException("HTTP 307, a redirect, which Cavra does not follow");
        }
    }
}
