using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>
/// Where a driver connects: an address that the worker's egress rules allow, or a socket that leads through the jump hosts. The socket is in
/// a private directory, so that other users of the machine cannot use the tunnel.
/// </summary>
internal sealed class DatabaseRoute : IAsyncDisposable
{
    private readonly EgressProxy? _tunnel;

    private DatabaseRoute(string host, PinnedNetworkTarget sandboxTarget, EgressProxy? tunnel)
    {
        Host = host;
        SandboxTarget = sandboxTarget;
        _tunnel = tunnel;
    }

    /// <summary>The IP address, or the socket's directory.</summary>
    internal string Host { get; }

    /// <summary>The same route for a program in a sandbox, which connects to the server's own name and port.</summary>
    internal PinnedNetworkTarget SandboxTarget { get; }

    internal string? SocketPath { get; private init; }

    /// <summary>Why the tunnel could not be opened. A driver sees only a closed connection.</summary>
    internal string? TunnelError => _tunnel?.LastError;

    internal static async Task<DatabaseRoute> ForDirectConnectionAsync(string endpoint, NetworkTargetResolver targets, CancellationToken token)
    {
        var resolved = await targets.ResolveTargetsAsync([endpoint], token);
        if (targets.ValidateTarget(endpoint) is { } problem)
            throw new StepStartException(StepReason.SandboxError, problem);
        return resolved.Pinned is [var target]
            ? new(target.Address.ToString(), target, null)
            : throw new StepStartException(StepReason.Unreachable, $"{endpoint} does not resolve on this worker");
    }

    internal static DatabaseRoute ForTunnel(PinnedNetworkTarget target)
    {
        var directory = Directory.CreateTempSubdirectory("cavra-db-").FullName;
        var path = Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $".s.PGSQL.{target.Port}"));
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        var local = IPAddress.TryParse(target.Host, out var address) ? address : IPAddress.Loopback;
        return new(directory, target with { Address = local }, new EgressProxy([(listener, target)])) { SocketPath = path };
    }

    public async ValueTask DisposeAsync()
    {
        if (_tunnel is null)
            return;
        await _tunnel.DisposeAsync();
        Directory.Delete(Host, recursive: true);
    }
}
