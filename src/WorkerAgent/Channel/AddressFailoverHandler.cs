using System.Net;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// An HTTP handler that fails over between a server's addresses. Requests go to the address that last responded. A failure is passed to the
/// caller, whose retry then goes to the next address.
/// </summary>
/// <param name="addresses">One or more addresses. Only the scheme, host and port are relevant.</param>
internal sealed class AddressFailoverHandler(ImmutableArray<Uri> addresses, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private int _currentIndex;

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var index = Volatile.Read(ref _currentIndex);
        request.RequestUri = new UriBuilder(request.RequestUri!) { Host = addresses[index].Host, Port = addresses[index].Port }.Uri;
        var isAvailable = false;
        try
        {
            var response = await base.SendAsync(request, cancellationToken);
            isAvailable = response.StatusCode != HttpStatusCode.ServiceUnavailable;
            return response;
        }
        finally
        {
            // If several concurrent requests fail on the same address, only the first advances the index.
            if (!isAvailable) Interlocked.CompareExchange(ref _currentIndex, (index + 1) % addresses.Length, index);
        }
    }
}
