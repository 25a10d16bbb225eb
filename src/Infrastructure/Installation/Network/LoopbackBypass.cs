using System.Net;

namespace Cavra.Actors.Installation.Network;

/// <summary>
/// Uses the environment's proxy (<c>http_proxy</c>, <c>no_proxy</c>) for all addresses except loopback, because a remote proxy would
/// connect to its own loopback instead of this machine's.
/// </summary>
public sealed class LoopbackBypass : IWebProxy
{
    private readonly IWebProxy _environment;

    private LoopbackBypass(IWebProxy environment) => _environment = environment;

    /// <inheritdoc/>
    public ICredentials? Credentials
    {
        get => _environment.Credentials;
        set => _environment.Credentials = value;
    }

    /// <summary>Sets the default proxy for all HTTP clients and WebSockets in this process. Call it once, before the first request.</summary>
    public static void Use() => HttpClient.DefaultProxy = new LoopbackBypass(HttpClient.DefaultProxy);

    /// <inheritdoc/>
    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : _environment.GetProxy(destination);

    /// <inheritdoc/>
    public bool IsBypassed(Uri host) => host.IsLoopback || _environment.IsBypassed(host);
}
