using System.Net;
using System.Security.Cryptography;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// Pools SSH connections between the steps of a session. A connection is reused only by the session that opened it, and only for the same
/// host, account, host keys and private keys. A step whose credential was denied or has changed therefore never gets a pooled connection.
/// Connections that outlive their session are held by <see cref="SharedLoginPool"/> instead.
/// </summary>
internal sealed class SshConnectionPool(ISandboxLauncher launcher, TimeProvider time)
{
    /// <summary>The maximum number of idle connections across all sessions. Each one costs two small processes.</summary>
    internal const int MaxIdleConnections = 256;

    /// <summary>How long an idle connection stays in the pool.</summary>
    internal static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    // An address from a range reserved for documentation (RFC 5737), so no real machine has it.
    private static readonly IPAddress PlaceholderAddress = IPAddress.Parse("192.0.2.1");
    private readonly Lock _lock = new();
    private readonly byte[] _identityHmacKey = RandomNumberGenerator.GetBytes(32);
    private readonly Dictionary<(string Folder, string Identity), IdleSshConnection> _idleConnections = [];

    // Entries stay until the session ends, even when the jump host has no open login.
    private readonly Dictionary<(string Folder, string Identity), JumpHostLoginPool> _jumpHosts = [];
    private readonly SshLoginRetrier _loginRetrier = new(launcher, time);

    /// <summary>Starts a command on a host over a pooled or new connection. The command then waits for its input.</summary>
    /// <param name="request">The sandbox for the processes that hold the connection, with the credentials for all logins.</param>
    /// <param name="sharing">Set if the login may be shared with other commands of an investigation.</param>
    /// <exception cref="SandboxException">The sandbox cannot be created.</exception>
    /// <exception cref="OperationCanceledException">The step was stopped before the host was reached. Nothing has run.</exception>
    internal async Task<ICommandProcess> StartCommandAsync(
        SandboxRequest request, ConnectorConnection target, SharedLoginRequest? sharing, bool needsNewLogin, CancellationToken cancellationToken)
    {
        var hops = BuildLoginChain(request, target.Hops);
        var key = (request.WorkFolder, hops[^1].Identity);
        // A pooled connection may be dead, or its host may allow only one command per connection. Nothing has run in either case, so fall
        // back to a new connection.
        var sharedIdentity = sharing is null ? "" : AppendResolvedAddresses(hops[^1].Identity, request);
        if (sharing?.Grant.Pool.TakeLogin(sharing, sharedIdentity) is { } shared
            && await StartOnSharedLoginAsync(shared, sharing, target, cancellationToken) is { } continued)
            return continued;
        if (!needsNewLogin && TakeIdleConnection(key) is { } pooled
            && await StartOnSessionConnectionAsync(pooled, key, target, cancellationToken) is { } reused)
            return reused;

        // Log in to the jump hosts first, so that a failure is attributed to the right host.
        var jumpLogins = new List<SharedJumpHostLogin>();
        try
        {
            foreach (var login in hops[..^1])
            {
                jumpLogins.Add(await login.JumpPool!.AcquireLoginAsync(login.LogIn, cancellationToken));
                if (await jumpLogins[^1].Connection is { IsAlive: false } failedConnection)
                    return RemoteCommandProcess.ForUnreachableHost(failedConnection, login.Host);
            }

            var connection = await hops[^1].LogIn(cancellationToken);
            var started = sharing is not null && TryShareLogin(sharing, sharedIdentity, connection, hops, jumpLogins) is { } newLogin
                ? await StartOnSharedLoginAsync(newLogin, sharing, target, cancellationToken)
                : await StartOnSessionConnectionAsync(connection, key, target, cancellationToken);
            return started ?? RemoteCommandProcess.ForUnreachableHost(connection, hops[^1].Host);
        }
        finally
        {
            jumpLogins.ForEach(login => login.Release());
        }
    }

    /// <summary>Opens a TCP connection to the last host of a route through the preceding jump hosts, without logging in to that host.</summary>
    /// <param name="request">The sandbox for the jump host logins, with their credentials.</param>
    /// <param name="reportFailure">Receives the reason for a failure, or null on success.</param>
    /// <exception cref="IOException">A login failed, or the last jump host could not connect.</exception>
    internal async Task<IProxyConnection> OpenTunnelAsync(
        SandboxRequest request, ImmutableArray<ConnectorLogin> route, Action<JumpHostRouteFailure?> reportFailure,
        CancellationToken cancellationToken)
    {
        var jumps = BuildLoginChain(request, route)[..^1];
        var jumpLogins = new List<SharedJumpHostLogin>();
        var currentHost = jumps[0].Host;
        try
        {
            foreach (var jump in jumps)
            {
                currentHost = jump.Host;
                jumpLogins.Add(await jump.JumpPool!.AcquireLoginAsync(jump.LogIn, cancellationToken));
                if (await jumpLogins[^1].Connection is { IsAlive: false } failedConnection)
                    throw new IOException(failedConnection.FailureReason);
            }

            var connection = await jumps[^1].JumpPool!.OpenTunnelAsync(jumps[^1].LogIn, route[^1].Address, route[^1].Port, cancellationToken);
            reportFailure(null);
            return connection;
        }
        catch (Exception error) when (error is IOException or SandboxException)
        {
            reportFailure(new JumpHostRouteFailure(currentHost, error.Message));
            throw new IOException(error.Message, error);
        }
        finally
        {
            jumpLogins.ForEach(login => login.Release());
        }
    }

    /// <summary>Closes the session's idle connection to a host, if it has one. Jump host logins stay open.</summary>
    internal Task CloseUnneededConnectionAsync(SandboxRequest request, ConnectorConnection target) =>
        TakeIdleConnection((request.WorkFolder, BuildLoginChain(request, target.Hops)[^1].Identity))?.CloseAsync() ?? Task.CompletedTask;

    /// <summary>Closes a session's idle connections and its jump host logins.</summary>
    /// <param name="workFolder">The session's work folder, which identifies its connections.</param>
    internal async Task CloseSessionConnectionsAsync(string workFolder)
    {
        List<IdleSshConnection> idleConnections;
        List<JumpHostLoginPool> jumps;
        lock (_lock)
        {
            idleConnections = [.. _idleConnections.Where(pair => pair.Key.Folder == workFolder).Select(pair => pair.Value)];
            foreach (var idle in idleConnections)
                _idleConnections.Remove(idle.Key);
            jumps = [.. _jumpHosts.Where(pair => pair.Key.Folder == workFolder).Select(pair => pair.Value)];
            foreach (var key in _jumpHosts.Keys.Where(key => key.Folder == workFolder).ToList())
                _jumpHosts.Remove(key);
        }

        await Task.WhenAll(idleConnections.Select(CloseIdleConnectionAsync));
        await Task.WhenAll(jumps.Select(jump => jump.CloseAllLoginsAsync()));
    }

    /// <summary>Builds the chain of logins that leads to a host. Each login is tunneled through the previous one.</summary>
    private List<SshLoginHop> BuildLoginChain(SandboxRequest request, ImmutableArray<ConnectorLogin> route)
    {
        var logins = new List<SshLoginHop>(route.Length);
        foreach (var hop in route)
        {
            var previous = logins.LastOrDefault();
            var hopRequest = request with
            {
                Argv = hop.Argv,
                Files = hop.Files,
                Credentials = [.. request.Credentials.Where(credential => credential.Id == hop.KeyCredentialId)],
                Network = previous is null ? ApplyGreeting(request.Network, hop) : [CreateTunneledTarget(previous, hop)],
            };
            var identity = ComputeLoginIdentity(hopRequest, previous?.Identity);
            var server = $"{previous?.Identity} {hop.Address}:{hop.Port}";
            logins.Add(new SshLoginHop(hop.Host, identity, ct => _loginRetrier.LogInWithRetryAsync(hopRequest, hop, server, ct))
            {
                JumpPool = logins.Count == route.Length - 1 ? null : GetOrAddJumpHost((request.WorkFolder, identity)),
            });
        }

        return logins;
    }

    private static ImmutableArray<PinnedNetworkTarget> ApplyGreeting(ImmutableArray<PinnedNetworkTarget> network, ConnectorLogin firstHop) =>
        [.. network.Select(target => (target.Host, target.Port) == (firstHop.Address, firstHop.Port)
            ? target with { ExpectedGreeting = firstHop.BannerPrefix }
            : target)];

    /// <summary>
    /// Creates a network target that the previous jump host resolves and connects to. A host name gets a placeholder address, because it
    /// must resolve to something inside the sandbox.
    /// </summary>
    private static PinnedNetworkTarget CreateTunneledTarget(SshLoginHop previous, ConnectorLogin next) =>
        new(next.Address, IPAddress.TryParse(next.Address, out var address)
            ? EgressAddressPolicy.NormalizeAddress(address)
            : PlaceholderAddress, next.Port)
        {
            ExpectedGreeting = next.BannerPrefix,
            OpenTunnel = ct => previous.JumpPool!.OpenTunnelAsync(previous.LogIn, next.Address, next.Port, ct),
        };

    private JumpHostLoginPool GetOrAddJumpHost((string Folder, string Identity) key)
    {
        lock (_lock)
            return _jumpHosts.TryGetValue(key, out var existing) ? existing : _jumpHosts[key] = new JumpHostLoginPool(time);
    }

    /// <summary>Turns a new connection into a shared login. Its lifetime starts with the oldest lease or jump host login that it uses.</summary>
    /// <returns>Null if that lifetime has already ended.</returns>
    private static SharedLogin? TryShareLogin(
        SharedLoginRequest sharing, string identity, SshHostConnection connection, List<SshLoginHop> hops, List<SharedJumpHostLogin> jumpLogins)
    {
        var startedAt = jumpLogins.Select(login => login.StartedAt).Append(sharing.Grant.LeasedAt).Min();
        if (!sharing.Grant.Pool.HasRemainingLifetime(sharing.Grant, startedAt))
            return null;
        foreach (var jump in hops[..^1])
            jump.JumpPool!.CarriesSharedLogins = true;
        return sharing.Grant.Pool.CreateLogin(sharing, identity, connection, startedAt);
    }

    // A shared login lives long enough for a host name to move to another machine.
    private static string AppendResolvedAddresses(string identity, SandboxRequest request) =>
        string.Join(' ', request.Network.Select(target => target.Address.ToString()).Order(StringComparer.Ordinal).Prepend(identity));

    private static async Task<RemoteCommandProcess?> StartOnSharedLoginAsync(
        SharedLogin login, SharedLoginRequest sharing, ConnectorConnection target, CancellationToken cancellationToken)
    {
        var pool = sharing.Grant.Pool;
        var spare = sharing.AcceptsSpareShell && target.Command == SpareShell.Command ? login.Spare : null;
        // Any other command could change what a new shell inherits, such as the user's start-up files.
        if (spare is null)
            login.Spare.Discard();
        if (await StartOrCloseAsync(login.Connection, target, spare, _ => pool.ReturnLogin(login), cancellationToken) is not { } process)
            return null;
        process.NextShell = spare;
        if (login.OpenedBy != sharing.Grant.Session)
            process.ReusedLogin = pool.DescribeReuse(login);
        return process;
    }

    private Task<RemoteCommandProcess?> StartOnSessionConnectionAsync(
        SshHostConnection connection, (string Folder, string Identity) key, ConnectorConnection target, CancellationToken cancellationToken) =>
        StartOrCloseAsync(
            connection, target, spare: null, released => _ = target.IsSingleUse ? released.CloseAsync() : ReturnToPoolAsync(key, released),
            cancellationToken);

    /// <summary>Starts the remote shell. If the connection does not accept it, closes the connection and returns null.</summary>
    private static async Task<RemoteCommandProcess?> StartOrCloseAsync(
        SshHostConnection connection, ConnectorConnection target, SpareShell? spare, Action<SshHostConnection> release,
        CancellationToken cancellationToken)
    {
        RemoteCommandProcess? process = null;
        try
        {
            if (spare is not null)
                process = await spare.TakeAsync(release, cancellationToken);
            return process ??= await RemoteCommandProcess.StartRemoteShellAsync(connection, target.Command, release, cancellationToken);
        }
        finally
        {
            if (process is null)
                await connection.CloseAsync();
        }
    }

    private SshHostConnection? TakeIdleConnection((string Folder, string Identity) key)
    {
        lock (_lock)
        {
            if (!_idleConnections.Remove(key, out var idle))
                return null;
            idle.Timer.Dispose();
            return idle.Connection;
        }
    }

    private Task ReturnToPoolAsync((string Folder, string Identity) key, SshHostConnection connection)
    {
        lock (_lock)
        {
            if (_idleConnections.Count < MaxIdleConnections && connection.IsAlive && !_idleConnections.ContainsKey(key))
            {
                var idle = new IdleSshConnection(key, connection);
                idle.Timer = time.CreateTimer(_ => _ = EvictIdleConnectionAsync(idle), null, IdleTimeout, Timeout.InfiniteTimeSpan);
                _idleConnections[key] = idle;
                return Task.CompletedTask;
            }
        }

        return connection.CloseAsync();
    }

    private Task EvictIdleConnectionAsync(IdleSshConnection idle)
    {
        lock (_lock)
            if (!_idleConnections.TryGetValue(idle.Key, out var current) || !ReferenceEquals(current, idle) || !_idleConnections.Remove(idle.Key))
                return Task.CompletedTask;
        return CloseIdleConnectionAsync(idle);
    }

    private static Task CloseIdleConnectionAsync(IdleSshConnection idle)
    {
        idle.Timer.Dispose();
        return idle.Connection.CloseAsync();
    }

    /// <summary>
    /// Computes a keyed hash of everything that determines a login's destination and user, including the private keys. The keys cannot be
    /// recovered from the hash.
    /// </summary>
    /// <param name="previousIdentity">The identity of the previous login in the chain, if any.</param>
    private string ComputeLoginIdentity(SandboxRequest request, string? previousIdentity)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _identityHmacKey);
        void AppendField(ReadOnlySpan<byte> bytes)
        {
            hash.AppendData(BitConverter.GetBytes(bytes.Length));
            hash.AppendData(bytes);
        }

        var files = request.Files.SelectMany(file => new[] { file.Name, file.Text });
        foreach (var text in request.Argv.Append(request.Profile.Name).Append(previousIdentity ?? "").Concat(files))
            AppendField(Encoding.UTF8.GetBytes(text));
        foreach (var credential in request.Credentials)
        {
            AppendField(Encoding.UTF8.GetBytes(credential.Id));
            AppendField(credential.Content.Span);
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private sealed record SshLoginHop(string Host, string Identity, JumpHostLoginCallback LogIn)
    {
        /// <summary>The jump host's login pool, or null for the final host.</summary>
        internal JumpHostLoginPool? JumpPool { get; init; }
    }

    private sealed class IdleSshConnection((string Folder, string Identity) key, SshHostConnection connection)
    {
        internal (string Folder, string Identity) Key { get; } = key;

        internal SshHostConnection Connection { get; } = connection;

        internal ITimer Timer { get; set; } = null!;
    }
}

/// <summary>The reason why a host could not be reached through a jump host.</summary>
/// <param name="JumpHost">The jump host that rejected the login or could not connect to the next host.</param>
/// <param name="Message">The SSH client's error message. It is not redacted.</param>
internal sealed record JumpHostRouteFailure(string JumpHost, string Message);
