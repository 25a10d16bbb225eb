using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.VaultIntegration.Logins;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>
/// Obtains credentials from the orchestrator, which grants either values from its encrypted store or permission to fetch them from Vault.
/// </summary>
internal sealed class LeasedCredentialSource(
    WorkerId worker, IOrchestratorClient server, VaultAuthenticator? vault, TimeProvider time, ILogger<LeasedCredentialSource> log)
        : ICredentialSource
{
    /// <summary>
    /// How long a step's result waits for its leases to be released. After this timeout, the release continues in the background.
    /// </summary>
    internal static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The SSH logins that outlive the step that leased their keys.</summary>
    internal SharedLoginPool SharedLogins { get; } = new(time);

    /// <inheritdoc/>
    public async Task<StepCredentials> LeaseCredentialsAsync(
        CommandFrame command,
        ImmutableArray<CredentialUse> uses,
        Redactor redactor,
        CancellationToken cancellationToken
    )
    {
        if (uses.IsDefaultOrEmpty)
            return StepCredentials.None;
        using var span = StepTracing.StartCredentialFetchSpan(uses.Select(use => use.Id));
        var run = ToCredentialRun(command);
        var requestedAt = time.GetTimestamp();
        GrantedLeaseCollection granted;
        try
        {
            granted = await RequestLeasesAsync(run, cancellationToken);
        }
        catch (Exception error) when (error is OrchestratorClientException or SecretMemoryException or OperationCanceledException)
        {
            return StepCredentials.CreateRefused($"{FormatCredentialIds(uses)}: {error.Message}");
        }

        // The key for shell state has no entry in the lease ledger.
        var key = granted.TakeValue(ShellState.KeyId);
        uses = uses.RemoveAll(use => use.Id == ShellState.KeyId);
        if (uses.IsEmpty)
            return new StepCredentials(_ => WipeKeyAsync(key, Task.CompletedTask)) { ShellStateKey = key?.Memory ?? default };
        var credentials = await StartLeasesAsync(run, granted, uses, key, redactor, cancellationToken);
        var sharing = CreateSharingGrant(command, granted, requestedAt);
        // The server cannot see that access to a key was revoked in Vault, so a failed read must close the logins made with that key.
        if (sharing is not null && credentials.Refusal is not null)
            await SharedLogins.CloseLoginsForTokensAsync([.. sharing.Tokens.Values]);
        else
            credentials.LoginSharing = sharing;
        return credentials;
    }

    private Task<GrantedLeaseCollection> RequestLeasesAsync(CredentialRun run, CancellationToken cancellationToken)
    {
        var requestCount = 0;
        return OutageRetry.RunAsync(RequestAsync, time, cancellationToken);

        async Task<GrantedLeaseCollection> RequestAsync()
        {
            var followsOutage = requestCount++ > 0;
            try
            {
                // Not cancelable: the response must be received, or the leases could never be released.
                return await server.LeaseCredentialsAsync(run, CancellationToken.None);
            }
            catch (OrchestratorClientException error)
                when (followsOutage && error.Code == ApiError.LeaseReplayed && run.LostLeases < CredentialRun.MaxLostLeases)
            {
                run = run with { LostLeases = run.LostLeases + 1 };
                return await server.LeaseCredentialsAsync(run, CancellationToken.None);
            }
        }
    }

    private LoginSharingGrant? CreateSharingGrant(CommandFrame command, GrantedLeaseCollection granted, long requestedAt)
    {
        var leases = granted.Items.Where(lease => lease.SharingToken is { Length: > 0 and <= SharedLoginReport.MaxTokenLength }).ToList();
        return leases.Count == 0 ? null : new(
            SharedLogins, command.SessionId,
            ImmutableDictionary<string, string>.Empty.SetItems(leases.Select(lease => KeyValuePair.Create(lease.CredentialId, lease.SharingToken!))),
            requestedAt, TimeSpan.FromSeconds(leases.Min(lease => lease.TtlSeconds)));
    }

    private async Task<StepCredentials> StartLeasesAsync(
        CredentialRun run, GrantedLeaseCollection granted, ImmutableArray<CredentialUse> uses, SecretBuffer? key, Redactor redactor,
        CancellationToken cancellationToken)
    {
        var leaseManager = new CredentialLeaseManager(worker, run, granted, server, vault, time, log);
        try
        {
            await leaseManager.FetchVaultSecretsAsync(cancellationToken);
            var credentials = BuildStepCredentials(leaseManager, uses, key, redactor);
            leaseManager.StartRenewing();
            return credentials;
        }
        catch (Exception error)
            when (error is VaultException or OrchestratorClientException or SecretMemoryException or SecretRefusedException
                or OperationCanceledException)
        {
            var reason = error is OperationCanceledException ? "the step was stopped while waiting for credentials" : error.Message;
            await WipeKeyAsync(key, WaitForReleaseAsync(leaseManager.ReleaseLeasesAsync(processesExited: true, reason)));
            return StepCredentials.CreateRefused(reason);
        }
    }

    /// <inheritdoc/>
    public LoginCertificateProvider? CreateCertificateProvider(CommandFrame command, ImmutableArray<PlannedHost> hosts) =>
        LoginCertificateProvider.CreateIfNeeded(ToCredentialRun(command), hosts, server, time);

    private static CredentialRun ToCredentialRun(CommandFrame command) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
    };

    private StepCredentials BuildStepCredentials(
        CredentialLeaseManager leaseManager, ImmutableArray<CredentialUse> uses, SecretBuffer? key, Redactor redactor)
    {
        var files = ImmutableArray.CreateBuilder<CredentialFile>();
        var variables = ImmutableArray.CreateBuilder<SecretVariable>();
        foreach (var use in uses)
        {
            var lease = leaseManager.Leases.FirstOrDefault(l => l.CredentialId == use.Id)
                ?? throw new VaultException($"the server did not issue a lease for {use.Id}");
            var value = leaseManager.GetSecretValue(lease);
            files.Add(new CredentialFile(use.Id, value.Memory));
            if (leaseManager.GetDatabaseUser(lease) is { } user)
                files.Add(new CredentialFile(use.Id + ".username", user.Memory));
            redactor.RegisterSecret(use.Id, value.GetSpan());
            if (use.PathEnv is { } pathName)
                variables.Add(new SecretVariable(pathName, Encoding.UTF8.GetBytes($"{ConnectorLaunch.CredentialsDirectory}/{use.Id}")));
            if (use.Env is not { } name)
                continue;
            if (value.GetSpan().Contains((byte)0))
                throw new VaultException(
                    $"{use.Id} contains a NUL byte and cannot be passed as an environment variable. Read it from its file instead");
            variables.Add(new SecretVariable(name, value.Memory));
        }

        return files.Select(file => file.Id).Distinct(StringComparer.Ordinal).Count() == files.Count
            ? new StepCredentials(processesExited => WipeKeyAsync(key, WaitForReleaseAsync(leaseManager.ReleaseLeasesAsync(processesExited, null))))
            {
                ShellStateKey = key?.Memory ?? default,
                Files = files.ToImmutable(),
                Variables = variables.ToImmutable(),
                Ids = [.. uses.Select(use => use.Id)],
                DescribeExpiry = leaseManager.DescribeExpiry,
            }
            : throw new VaultException($"two of the step's credentials ({FormatCredentialIds(uses)}) map to the same file name");
    }

    private static Task WipeKeyAsync(SecretBuffer? key, Task releaseTask)
    {
        key?.Wipe();
        return releaseTask;
    }

    private async Task WaitForReleaseAsync(Task releaseTask)
    {
        try
        {
            await releaseTask.WaitAsync(ReleaseTimeout, time);
        }
        catch (TimeoutException)
        {
            // The release continues in the background, and each of its calls has its own timeout.
        }
    }

    private static string FormatCredentialIds(ImmutableArray<CredentialUse> uses) => string.Join(", ", uses.Select(use => use.Id));
}
