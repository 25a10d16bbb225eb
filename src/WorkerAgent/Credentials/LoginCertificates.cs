using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>
/// The certificates by which one run of a step logs in to its hosts. The key that they are for is made here, stays in memory, and ends with the run.
/// </summary>
/// <param name="ask">Asks the orchestrator for the certificates of one login.</param>
internal sealed class LoginCertificates(
    CredentialRun run, Func<CertificateRequest, CancellationToken, Task<ImmutableArray<string>>> ask, TimeProvider time) : IDisposable
{
    /// <summary>A jump host's certificate serves the logins to all hosts behind it for so long; it is good for some minutes more.</summary>
    private static readonly TimeSpan SharedFor = TimeSpan.FromMinutes(2);

    private readonly SshKeyPair _pair = SshKeyPair.Create();
    private readonly Dictionary<string, Shared> _jumps = new(StringComparer.Ordinal);

    /// <summary>The private key, as a credential of the logins.</summary>
    internal CredentialFile Key => new(SshConfiguration.LoginKey, _pair.PrivateFile);

    /// <summary>Null for a step none of whose hosts takes certificates.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    internal static LoginCertificates? Of(CredentialRun run, ImmutableArray<PlannedHost> hosts, IAgentServer server, TimeProvider time) =>
        hosts.Any(host => host.Way.Any(h => h.Certificate)) ? new(run, server.CertifyLogin, time) : null;

    /// <summary>Adds the certificates that the logins of a connection need.</summary>
    /// <param name="what">Which of the step's scripts the call is.</param>
    /// <exception cref="AgentServerException">The orchestrator gives none, or cannot be reached.</exception>
    internal async Task<ConnectorLaunch> Add(ConnectorLaunch launch, ConnectorCall call, CertifiedCall what, CancellationToken cancellationToken)
    {
        if (launch.Connection is not { } connection)
            return await AddForOwnLoginsAsync(launch, call, cancellationToken);
        var way = connection.Way.ToBuilder();
        for (var i = 0; i < way.Count; i++)
        {
            if (!way[i].NeedsCertificate)
                continue;
            var request = new CertificateRequest(run, call.Host!.Name, way[i].Host, call.Nonce, _pair.PublicKey, what);
            var lines = i == way.Count - 1 ? await ask(request, cancellationToken) : await AtJumpHost(request).WaitAsync(cancellationToken);
            way[i] = AddFiles(way[i], lines);
            if (i == way.Count - 1 && launch.EarlierInput is { } earlier && !lines.Any(line => ApprovedScript.IsAllowedBy(line, launch.Input!)))
                launch = launch with { Input = earlier };
        }

        return launch with { Connection = connection with { Way = way.DrainToImmutable() } };
    }

    /// <summary>For a process that logs in to several hosts itself. Only the routes get the certificates of jump hosts.</summary>
    private async Task<ConnectorLaunch> AddForOwnLoginsAsync(ConnectorLaunch launch, ConnectorCall call, CancellationToken cancellationToken)
    {
        CertificateRequest CreateRequest(PlannedHost host, PlannedHost login) =>
            new(run, host.Name, login.Name, call.Nonce, _pair.PublicKey, CertifiedCall.Step);
        var all = new StringBuilder();
        foreach (var host in call.Hosts.Where(host => host.Certificate))
        {
            var lines = await ask(CreateRequest(host, host), cancellationToken);
            all.AppendJoin("", SshConfiguration.FilesOf(host.Name).Zip(lines, (name, line) => $"{name} {line}\n"));
        }

        // A current host can be the jump host of another host of the step. Its own certificate allows forwarding.
        var ofJumpHosts = new Dictionary<string, ImmutableArray<string>>(StringComparer.Ordinal);
        var needed = launch.Routes.SelectMany(route => route.Way[..^1]).Where(login => login.NeedsCertificate).Select(login => login.Host);
        foreach (var name in needed.Distinct(StringComparer.Ordinal))
        {
            var (host, jump) = call.Hosts.SelectMany(host => host.Way.Select(login => (host, login))).First(pair => pair.login.Name == name);
            ofJumpHosts[name] = await ask(CreateRequest(host, jump), cancellationToken);
        }

        ConnectorLogin Certify(ConnectorLogin login) => ofJumpHosts.TryGetValue(login.Host, out var lines) ? AddFiles(login, lines) : login;
        return launch with
        {
            Files = all.Length == 0 ? launch.Files : launch.Files.Add(new(SshConfiguration.ManyCertificates, all.ToString())),
            Routes = [.. launch.Routes.Select(route => route with { Way = [.. route.Way.Select(Certify)] })],
        };
    }

    private static ConnectorLogin AddFiles(ConnectorLogin login, ImmutableArray<string> lines) => login with
    {
        Files = [.. login.Files, .. SshConfiguration.CertificateFiles.Zip(lines, (name, line) => new ConnectorFile(name, line + "\n"))],
    };

    /// <inheritdoc/>
    public void Dispose() => _pair.Dispose();

    private Task<ImmutableArray<string>> AtJumpHost(CertificateRequest request)
    {
        lock (_jumps)
        {
            if (_jumps.TryGetValue(request.Login, out var known) && !known.Lines.IsFaulted && time.GetElapsedTime(known.Since) < SharedFor)
                return known.Lines;
            var lines = ask(request, CancellationToken.None);
            _jumps[request.Login] = new(lines, time.GetTimestamp());
            return lines;
        }
    }

    private sealed record Shared(Task<ImmutableArray<string>> Lines, long Since);
}
