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
/// Provides the SSH certificates that one step execution uses to log in to its hosts. The key pair is generated here, stays in memory and
/// is destroyed when the execution ends.
/// </summary>
/// <param name="ask">Requests the certificates for one login from the orchestrator.</param>
internal sealed class LoginCertificates(
    CredentialRun run, Func<CertificateRequest, CancellationToken, Task<ImmutableArray<string>>> ask, TimeProvider time) : IDisposable
{
    /// <summary>
    /// How long a jump host's certificate is reused for logins to all hosts reached through it. The certificate stays valid for a few
    /// minutes longer.
    /// </summary>
    private static readonly TimeSpan SharedFor = TimeSpan.FromMinutes(2);

    private readonly SshKeyPair _pair = SshKeyPair.Create();
    private readonly Dictionary<string, Shared> _jumps = new(StringComparer.Ordinal);

    /// <summary>The private key, as a credential file for the logins.</summary>
    internal CredentialFile Key => new(SshConfiguration.LoginKey, _pair.PrivateFile);

    /// <summary>Creates a provider, or returns null if none of the step's hosts uses certificates.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    internal static LoginCertificates? Of(CredentialRun run, ImmutableArray<PlannedHost> hosts, IAgentServer server, TimeProvider time) =>
        hosts.Any(host => host.Way.Any(h => h.Certificate)) ? new(run, server.CertifyLogin, time) : null;

    /// <summary>Returns the launch with the certificates that its SSH logins need.</summary>
    /// <param name="what">Which of the step's scripts the call runs.</param>
    /// <exception cref="AgentServerException">The orchestrator is unreachable or issues no certificate.</exception>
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

    /// <summary>
    /// Adds certificates for a process that logs in to several hosts itself. Jump host certificates go only to the routes, not to the
    /// process.
    /// </summary>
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

        // A host in this call can also be the jump host for another of the step's hosts. Its own certificate then allows forwarding.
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
