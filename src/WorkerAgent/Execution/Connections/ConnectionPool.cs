using System.Net;
using System.Security.Cryptography;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// Pools SSH connections between the steps of a session. A connection is reused only by the session that opened it, and only for the same
/// host, account, host keys and private keys. A step whose credential was denied or has changed therefore never gets a pooled connection.
/// </summary>
internal sealed class ConnectionPool(ISandboxLauncher launcher, TimeProvider time)
{
    /// <summary>The maximum number of idle connections across all sessions. Each one costs two small processes.</summary>
    internal const int MostKept = 256;

    /// <summary>How long an idle connection stays in the pool.</summary>
    internal static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(30);

    // An address from a range reserved for documentation (RFC 5737), so no real machine has it.
    private static readonly IPAddress AnyAddress = IPAddress.Parse("192.0.2.1");
    private readonly Lock _lock = new();
    private readonly byte[] _secret = RandomNumberGenerator.GetBytes(32);
    private readonly Dictionary<(string Folder, string Identity), Kept> _kept = [];

    // Entries stay until the session ends, even when the jump host has no open login.
    private readonly Dictionary<(string Folder, string Identity), JumpHost> _jumps = [];
    private readonly LoginAttempts _attempts = new(launcher, time);

    /// <summary>Starts a command on a host over a pooled or new connection. The command then waits for its input.</summary>
    /// <param name="request">The sandbox for the processes that hold the connection, with the credentials for all logins.</param>
    /// <exception cref="SandboxException">The sandbox cannot be created.</exception>
    /// <exception cref="OperationCanceledException">The step was stopped before the host was reached. Nothing has run.</exception>
    internal async Task<ICommandProcess> Begin(SandboxRequest request, ConnectorConnection to, CancellationToken cancellationToken)
    {
        var way = LoginsOf(request, to.Way);
        var key = (request.WorkFolder, way[^1].Identity);
        if (Take(key) is { } kept)
        {
            // The pooled connection may be dead, or its host may allow only one command per connection. Nothing has run in either case, so
            // fall back to a new connection.
            if (await Begin(kept, key, to, cancellationToken) is { } again)
                return again;
            await kept.End();
        }

        // Log in to the jump hosts first, so that a failure is attributed to the right host.
        var held = new List<JumpLogin>();
        try
        {
            foreach (var login in way[..^1])
            {
                held.Add(await login.Jump!.Take(login.LogIn, cancellationToken));
                if (await held[^1].Connection is { IsAlive: false } refused)
                    return ConnectedCommand.Unreached(refused, login.Host);
            }

            var connection = await way[^1].LogIn(cancellationToken);
            if (await Begin(connection, key, to, cancellationToken) is { } begun)
                return begun;
            await connection.End();
            return ConnectedCommand.Unreached(connection, way[^1].Host);
        }
        finally
        {
            held.ForEach(login => login.Leave());
        }
    }

    /// <summary>Opens a TCP connection to the last host of a route through the preceding jump hosts, without logging in to that host.</summary>
    /// <param name="request">The sandbox for the jump host logins, with their credentials.</param>
    /// <param name="report">Receives the reason for a failure, or null on success.</param>
    /// <exception cref="IOException">A login failed, or the last jump host could not connect.</exception>
    internal async Task<IConnectionSide> ForwardAsync(
        SandboxRequest request, ImmutableArray<ConnectorLogin> way, Action<RouteFailure?> report, CancellationToken cancellationToken)
    {
        var jumps = LoginsOf(request, way)[..^1];
        var held = new List<JumpLogin>();
        var at = jumps[0].Host;
        try
        {
            foreach (var jump in jumps)
            {
                at = jump.Host;
                held.Add(await jump.Jump!.Take(jump.LogIn, cancellationToken));
                if (await held[^1].Connection is { IsAlive: false } refused)
                    throw new IOException(refused.Problem);
            }

            var connection = await jumps[^1].Jump!.Connect(jumps[^1].LogIn, way[^1].Address, way[^1].Port, cancellationToken);
            report(null);
            return connection;
        }
        catch (Exception error) when (error is IOException or SandboxException)
        {
            report(new RouteFailure(at, error.Message));
            throw new IOException(error.Message, error);
        }
        finally
        {
            held.ForEach(login => login.Leave());
        }
    }

    /// <summary>Closes a session's idle connections and its jump host logins.</summary>
    /// <param name="folder">The session's work folder, which identifies its connections.</param>
    internal async Task End(string folder)
    {
        List<Kept> ending;
        List<JumpHost> jumps;
        lock (_lock)
        {
            ending = [.. _kept.Where(pair => pair.Key.Folder == folder).Select(pair => pair.Value)];
            foreach (var kept in ending)
                _kept.Remove(kept.Key);
            jumps = [.. _jumps.Where(pair => pair.Key.Folder == folder).Select(pair => pair.Value)];
            foreach (var key in _jumps.Keys.Where(key => key.Folder == folder).ToList())
                _jumps.Remove(key);
        }

        await Task.WhenAll(ending.Select(End));
        await Task.WhenAll(jumps.Select(jump => jump.End()));
    }

    /// <summary>Builds the chain of logins that leads to a host. Each login is tunneled through the previous one.</summary>
    private List<Login> LoginsOf(SandboxRequest request, ImmutableArray<ConnectorLogin> way)
    {
        var logins = new List<Login>(way.Length);
        foreach (var next in way)
        {
            var before = logins.LastOrDefault();
            var own = request with
            {
                Argv = next.Argv,
                Files = next.Files,
                Credentials = [.. request.Credentials.Where(credential => credential.Id == next.Key)],
                Network = before is null ? Greeted(request.Network, next) : [Behind(before, next)],
            };
            var identity = IdentityOf(own, before?.Identity);
            var server = $"{before?.Identity} {next.Address}:{next.Port}";
            logins.Add(new Login(next.Host, identity, stop => _attempts.LogIn(own, next, server, stop))
            {
                Jump = logins.Count == way.Length - 1 ? null : JumpOf((request.WorkFolder, identity)),
            });
        }

        return logins;
    }

    private static ImmutableArray<PinnedTarget> Greeted(ImmutableArray<PinnedTarget> network, ConnectorLogin first) =>
        [.. network.Select(target => (target.Host, target.Port) == (first.Address, first.Port) ? target with { Greeting = first.Greeting } : target)];

    /// <summary>
    /// Creates a network target that the previous jump host resolves and connects to. A host name gets a placeholder address, because it
    /// must resolve to something inside the sandbox.
    /// </summary>
    private static PinnedTarget Behind(Login before, ConnectorLogin next) =>
        new(next.Address, IPAddress.TryParse(next.Address, out var address) ? EgressRules.Plain(address) : AnyAddress, next.Port)
        {
            Greeting = next.Greeting,
            Through = stop => before.Jump!.Connect(before.LogIn, next.Address, next.Port, stop),
        };

    private JumpHost JumpOf((string Folder, string Identity) key)
    {
        lock (_lock)
            return _jumps.TryGetValue(key, out var known) ? known : _jumps[key] = new JumpHost(time);
    }

    private async Task<ConnectedCommand?> Begin(
        HostConnection connection, (string Folder, string Identity) key, ConnectorConnection to, CancellationToken cancellationToken)
    {
        try
        {
            return await ConnectedCommand.Begin(
                connection, to.Command, ended => _ = to.IsForOne ? ended.End() : Keep(key, ended), cancellationToken);
        }
        catch
        {
            await connection.End();
            throw;
        }
    }

    private HostConnection? Take((string Folder, string Identity) key)
    {
        lock (_lock)
        {
            if (!_kept.Remove(key, out var kept))
                return null;
            kept.Timer.Dispose();
            return kept.Connection;
        }
    }

    private Task Keep((string Folder, string Identity) key, HostConnection connection)
    {
        lock (_lock)
        {
            if (_kept.Count < MostKept && connection.IsAlive && !_kept.ContainsKey(key))
            {
                var kept = new Kept(key, connection);
                kept.Timer = time.CreateTimer(_ => _ = Expire(kept), null, KeptFor, Timeout.InfiniteTimeSpan);
                _kept[key] = kept;
                return Task.CompletedTask;
            }
        }

        return connection.End();
    }

    private Task Expire(Kept kept)
    {
        lock (_lock)
            if (!_kept.TryGetValue(kept.Key, out var now) || !ReferenceEquals(now, kept) || !_kept.Remove(kept.Key))
                return Task.CompletedTask;
        return End(kept);
    }

    private static Task End(Kept kept)
    {
        kept.Timer.Dispose();
        return kept.Connection.End();
    }

    /// <summary>
    /// Computes a keyed hash of everything that determines a login's destination and user, including the private keys. The keys cannot be
    /// recovered from the hash.
    /// </summary>
    /// <param name="before">The identity of the previous login in the chain, if any.</param>
    private string IdentityOf(SandboxRequest request, string? before)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _secret);
        void Add(ReadOnlySpan<byte> bytes)
        {
            hash.AppendData(BitConverter.GetBytes(bytes.Length));
            hash.AppendData(bytes);
        }

        var files = request.Files.SelectMany(file => new[] { file.Name, file.Text });
        foreach (var text in request.Argv.Append(request.Profile.Name).Append(before ?? "").Concat(files))
            Add(Encoding.UTF8.GetBytes(text));
        foreach (var credential in request.Credentials)
        {
            Add(Encoding.UTF8.GetBytes(credential.Id));
            Add(credential.Content.Span);
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private sealed record Login(string Host, string Identity, JumpLogIn LogIn)
    {
        /// <summary>The jump host's login pool, or null for the final host.</summary>
        internal JumpHost? Jump { get; init; }
    }

    private sealed class Kept((string Folder, string Identity) key, HostConnection connection)
    {
        internal (string Folder, string Identity) Key { get; } = key;

        internal HostConnection Connection { get; } = connection;

        internal ITimer Timer { get; set; } = null!;
    }
}

/// <summary>The reason why a host could not be reached through a jump host.</summary>
/// <param name="JumpHost">The jump host that rejected the login or could not connect to the next host.</param>
/// <param name="Message">The SSH client's error message. It is not redacted.</param>
internal sealed record RouteFailure(string JumpHost, string Message);
