using System.Net;

namespace Cavra.Actors.Installation.Network;

/// <summary>
/// The environment's proxy (<c>http_proxy</c>, <c>no_proxy</c>) for every address but this machine's loopback: a proxy elsewhere would reach its own
/// loopback, not ours.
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

    /// <summary>
    /// Sets it for every HTTP client and WebSocket of this process that names no proxy of its own. Called once, before the first request.
    /// </summary>
    public static void Use() => HttpClient.DefaultProxy = new LoopbackBypass(HttpClient.DefaultProxy);

    /// <inheritdoc/>
    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : _environment.GetProxy(destination);

    /// <inheritdoc/>
    public bool IsBypassed(Uri host) => host.IsLoopback || _environment.IsBypassed(host);
}
