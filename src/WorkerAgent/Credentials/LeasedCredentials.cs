using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.VaultIntegration.Logins;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>
/// Obtains credentials from the orchestrator, which grants either values from its encrypted store or permission to fetch them from Vault.
/// </summary>
internal sealed class LeasedCredentials(
    WorkerId worker, IAgentServer server, VaultAuthenticator? vault, TimeProvider time, ILogger<LeasedCredentials> log) : ICredentialSource
{
    /// <summary>
    /// How long a step's result waits for its leases to be released. After this timeout, the release continues in the background.
    /// </summary>
    internal static readonly TimeSpan EndPatience = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public async Task<StepCredentials> Lease(
        CommandFrame command,
        ImmutableArray<CredentialUse> uses,
        Redactor redactor,
        CancellationToken cancellationToken
    )
    {
        if (uses.IsDefaultOrEmpty)
            return StepCredentials.None;
        using var span = StepSpans.Fetch(uses.Select(use => use.Id));
        var run = RunOf(command);
        GrantedLeases granted;
        try
        {
            // Not cancelable: credentials are issued only once, so the response must be received or they could never be released.
            granted = await server.LeaseCredentials(run, CancellationToken.None);
        }
        catch (Exception error) when (error is AgentServerException or SecretMemoryException)
        {
            return StepCredentials.Refused($"{Names(uses)}: {error.Message}");
        }

        var hold = new LeaseRenewer(worker, run, granted, server, vault, time, log);
        try
        {
            await hold.Fetch(cancellationToken);
            var made = Make(hold, uses, redactor);
            hold.StartRenewing();
            return made;
        }
        catch (Exception error)
            when (error is VaultException or AgentServerException or SecretMemoryException or SecretRefusedException or OperationCanceledException)
        {
            var why = error is OperationCanceledException ? "the step was stopped while waiting for credentials" : error.Message;
            await Patiently(hold.End(treeGone: true, why));
            return StepCredentials.Refused(why);
        }
    }

    /// <inheritdoc/>
    public LoginCertificates? Logins(CommandFrame command, ImmutableArray<PlannedHost> hosts) =>
        LoginCertificates.Of(RunOf(command), hosts, server, time);

    private static CredentialRun RunOf(CommandFrame command) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
    };

    private StepCredentials Make(LeaseRenewer hold, ImmutableArray<CredentialUse> uses, Redactor redactor)
    {
        var files = ImmutableArray.CreateBuilder<CredentialFile>();
        var variables = ImmutableArray.CreateBuilder<SecretVariable>();
        foreach (var use in uses)
        {
            var lease = hold.Leases.FirstOrDefault(l => l.CredentialId == use.Id)
                ?? throw new VaultException($"the server did not issue a lease for {use.Id}");
            var value = hold.Value(lease);
            files.Add(new CredentialFile(use.Id, value.Memory));
            if (hold.User(lease) is { } user)
                files.Add(new CredentialFile(use.Id + ".username", user.Memory));
            redactor.Register(use.Id, value.GetSpan());
            if (use.Env is not { } name)
                continue;
            if (value.GetSpan().Contains((byte)0))
                throw new VaultException(
                    $"{use.Id} contains a NUL byte and cannot be passed as an environment variable. Read it from its file instead");
            variables.Add(new SecretVariable(name, value.Memory));
        }

        return files.Select(file => file.Id).Distinct(StringComparer.Ordinal).Count() == files.Count
            ? new StepCredentials(gone => Patiently(hold.End(gone, null)))
            {
                Files = files.ToImmutable(),
                Variables = variables.ToImmutable(),
                Ids = [.. uses.Select(use => use.Id)],
                DescribeExpiry = hold.DescribeExpiry,
            }
            : throw new VaultException($"two of the credentials {Names(uses)} map to the same file name");
    }

    private async Task Patiently(Task ending)
    {
        try
        {
            await ending.WaitAsync(EndPatience, time);
        }
        catch (TimeoutException)
        {
            // The release continues in the background, and each of its calls has its own timeout.
        }
    }

    private static string Names(ImmutableArray<CredentialUse> uses) => string.Join(", ", uses.Select(use => use.Id));
}
