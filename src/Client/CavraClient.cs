namespace Cavra.Actors.Client;

/// <summary>
/// A client for the Cavra API. Its properties and indexers follow the API's paths, so <c>POST /api/v1/executions/42/approve</c> is
/// <c>Executions[42].Approve.PostAsync</c>. One instance can serve concurrent requests.
/// </summary>
/// <param name="transport">Sends the requests. The client disposes it.</param>
public sealed partial class CavraClient(ApiTransport transport) : IDisposable
{
    /// <summary>Creates a client that sends a fixed bearer token.</summary>
    public CavraClient(Uri server, string token)
        : this(new ApiTransport(server, token))
    {
    }

    public ApiTransport Transport { get; } = transport;

    public void Dispose() => Transport.Dispose();
}
