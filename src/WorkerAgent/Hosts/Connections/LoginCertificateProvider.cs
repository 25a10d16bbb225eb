using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// Provides the SSH certificates that one step execution uses to log in to its hosts. The key pair is generated here, stays in memory and
/// is destroyed when the execution ends.
/// </summary>
/// <param name="requestCertificates">Requests the certificates for one login from the orchestrator.</param>
internal sealed class LoginCertificateProvider(
    CredentialRun run, Func<CertificateRequest, CancellationToken, Task<ImmutableArray<string>>> requestCertificates, TimeProvider time) : IDisposable
{
    /// <summary>
    /// How long a jump host's certificate is reused for logins to all hosts reached through it. The certificate stays valid for a few
    /// minutes longer.
    /// </summary>
    private static readonly TimeSpan JumpHostCacheLifetime = TimeSpan.FromMinutes(2);

    private readonly SshKeyPair _keyPair = SshKeyPair.Create();
    private readonly Dictionary<string, CachedJumpHostCertificates> _jumpHostCache = new(StringComparer.Ordinal);

    /// <summary>The private key, as a credential file for the logins.</summary>
    internal CredentialFile PrivateKeyFile => new(SshClientConfigBuilder.CertificateKeyId, _keyPair.PrivateKeyFile);

    /// <summary>Creates a provider, or returns null if none of the step's hosts uses certificates.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    internal static LoginCertificateProvider? CreateIfNeeded(
        CredentialRun run, ImmutableArray<PlannedHost> hosts, IOrchestratorClient server, TimeProvider time) =>
        hosts.Any(host => host.ConnectionChain.Any(h => h.Certificate))
            ? new(run, (request, token) => OutageRetry.RunAsync(() => server.RequestSshCertificatesAsync(request, token), time, token), time)
            : null;

    /// <summary>Returns the launch with the certificates that its SSH logins need.</summary>
    /// <param name="callKind">Which of the step's scripts the call runs.</param>
    /// <exception cref="OrchestratorClientException">The orchestrator is unreachable or issues no certificate.</exception>
    internal async Task<ConnectorLaunch> AddCertificatesAsync(
        ConnectorLaunch launch, ConnectorCall call, CertifiedCall callKind, CancellationToken cancellationToken)
    {
        if (launch.Connection is not { } connection)
            return await AddMultiHostCertificatesAsync(launch, call, cancellationToken);
        var hops = connection.Hops.ToBuilder();
        for (var i = 0; i < hops.Count; i++)
        {
            if (!hops[i].NeedsCertificate)
                continue;
            var request = new CertificateRequest(run, call.Host!.Name, hops[i].Host, call.Nonce, _keyPair.PublicKey, callKind);
            var lines = i == hops.Count - 1
                ? await requestCertificates(request, cancellationToken)
                : await GetJumpHostCertificatesAsync(request).WaitAsync(cancellationToken);
            hops[i] = AddCertificateFiles(hops[i], lines);
        }

        return launch with { Connection = connection with { Hops = hops.DrainToImmutable() } };
    }

    /// <summary>
    /// Adds certificates for a process that logs in to several hosts itself. Jump host certificates go only to the routes, not to the
    /// process.
    /// </summary>
    private async Task<ConnectorLaunch> AddMultiHostCertificatesAsync(ConnectorLaunch launch, ConnectorCall call, CancellationToken cancellationToken)
    {
        CertificateRequest CreateRequest(PlannedHost host, PlannedHost login) =>
            new(run, host.Name, login.Name, call.Nonce, _keyPair.PublicKey, CertifiedCall.Step);
        var certificateList = new StringBuilder();
        foreach (var host in call.LoginHosts.Where(host => host.Certificate))
        {
            var lines = await requestCertificates(CreateRequest(host, host), cancellationToken);
            certificateList.AppendJoin("", SshClientConfigBuilder.GetCertificateFileNames(host.Name).Zip(lines, (name, line) => $"{name} {line}\n"));
        }

        // A host in this call can also be the jump host for another of the step's hosts. Its own certificate then allows forwarding.
        var jumpCertificates = new Dictionary<string, ImmutableArray<string>>(StringComparer.Ordinal);
        var jumpHostNames = launch.Routes.SelectMany(route => route.Hops[..^1]).Where(login => login.NeedsCertificate).Select(login => login.Host);
        foreach (var name in jumpHostNames.Distinct(StringComparer.Ordinal))
        {
            var (host, jumpHost) = call.LoginHosts.SelectMany(host => host.ConnectionChain.Select(login => (host, login)))
                .First(pair => pair.login.Name == name);
            jumpCertificates[name] = await requestCertificates(CreateRequest(host, jumpHost), cancellationToken);
        }

        ConnectorLogin AddJumpHostCertificates(ConnectorLogin login) =>
            jumpCertificates.TryGetValue(login.Host, out var lines) ? AddCertificateFiles(login, lines) : login;
        return launch with
        {
            Files = certificateList.Length == 0
                ? launch.Files
                : launch.Files.Add(new(SshClientConfigBuilder.CertificateBundleFile, certificateList.ToString())),
            Routes = [.. launch.Routes.Select(route => route with { Hops = [.. route.Hops.Select(AddJumpHostCertificates)] })],
        };
    }

    private static ConnectorLogin AddCertificateFiles(ConnectorLogin login, ImmutableArray<string> lines) => login with
    {
        Files = [.. login.Files, .. SshClientConfigBuilder.CertificateFiles.Zip(lines, (name, line) => new ConnectorFile(name, line + "\n"))],
    };

    /// <inheritdoc/>
    public void Dispose() => _keyPair.Dispose();

    private Task<ImmutableArray<string>> GetJumpHostCertificatesAsync(CertificateRequest request)
    {
        lock (_jumpHostCache)
        {
            if (_jumpHostCache.TryGetValue(request.Login, out var cached) && !cached.Lines.IsFaulted
                && time.GetElapsedTime(cached.RequestedAt) < JumpHostCacheLifetime)
                return cached.Lines;
            var lines = requestCertificates(request, CancellationToken.None);
            _jumpHostCache[request.Login] = new(lines, time.GetTimestamp());
            return lines;
        }
    }

    private sealed record CachedJumpHostCertificates(Task<ImmutableArray<string>> Lines, long RequestedAt);
}
