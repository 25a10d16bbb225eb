using System.Net;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// An HTTP handler that fails over between a server's addresses. Requests go to the address that last responded. A failure is passed to the
/// caller, whose retry then goes to the next address.
/// </summary>
/// <param name="addresses">One or more addresses. Only the scheme, host and port are relevant.</param>
internal sealed class AddressRotation(ImmutableArray<Uri> addresses, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private int _at;

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var at = Volatile.Read(ref _at);
        request.RequestUri = new UriBuilder(request.RequestUri!) { Host = addresses[at].Host, Port = addresses[at].Port }.Uri;
        var answered = false;
        try
        {
            var answer = await base.SendAsync(request, cancellationToken);
            answered = answer.StatusCode != HttpStatusCode.ServiceUnavailable;
            return answer;
        }
        finally
        {
            // If several concurrent requests fail on the same address, only the first advances the index.
            if (!answered) Interlocked.CompareExchange(ref _at, (at + 1) % addresses.Length, at);
        }
    }
}
