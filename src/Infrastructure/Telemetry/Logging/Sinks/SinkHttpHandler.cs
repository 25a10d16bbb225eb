namespace Cavra.Actors.Telemetry.Logging.Sinks;

/// <summary>Sends a sink's requests with a timeout and a response size limit, and reports failures, which Serilog's sinks would hide.</summary>
/// <remarks>Not a DelegatingHandler: the gRPC client would find the inner handler and connect by itself, so failures would go unreported.</remarks>
internal sealed class SinkHttpHandler(Action<string> reportFailure) : HttpMessageHandler
{
    private const int MaxResponseSize = 1024 * 1024;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        // Following a redirect would leak the API key to another server.
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    });

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(RequestTimeout);
        HttpResponseMessage? response = null;
        try
        {
            response = await _client.SendAsync(request, timeout.Token);
            await response.Content.LoadIntoBufferAsync(MaxResponseSize, timeout.Token);
            if (!response.IsSuccessStatusCode) reportFailure($"HTTP status {(int)response.StatusCode}");
            else if (ReadGrpcStatus(response) is > 0 and var status) reportFailure($"gRPC status {status}");
            return response;
        }
        catch (Exception error)
        {
            response?.Dispose();
            // Exception messages can quote the response, which can echo the request's headers.
            reportFailure(error switch
            {
                HttpRequestException failure => failure.HttpRequestError.ToString(),
                OperationCanceledException => $"no response within {RequestTimeout.TotalSeconds} s",
                _ => error.GetType().Name,
            });
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) _client.Dispose();
        base.Dispose(disposing);
    }

    private static int ReadGrpcStatus(HttpResponseMessage response) =>
        (response.Headers.TryGetValues("grpc-status", out var values) || response.TrailingHeaders.TryGetValues("grpc-status", out values))
        && int.TryParse(values.First(), CultureInfo.InvariantCulture, out var status)
            ? status
            : 0;
}
