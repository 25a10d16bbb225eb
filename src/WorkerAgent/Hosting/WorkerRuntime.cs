using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.VaultIntegration.Aws;
using Cavra.Actors.VaultIntegration.Logins;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Clouds;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// A worker: connects to an orchestrator, accepts sessions and runs their steps. It runs either as a separate process or inside the server
/// (<c>transport_channel</c> is <c>in_process</c>) with an in-process <see cref="IOrchestratorClient"/>.
/// </summary>
public sealed partial class WorkerRuntime : IAsyncDisposable
{
    // How long a drain waits for an unreachable orchestrator. Longer than a typical reconnect, but shorter than an init system's stop
    // timeout.
    private static readonly TimeSpan DrainUnreachableTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The delay before sandbox verification is retried after a timeout. The health monitor retries failures.</summary>
    private static readonly TimeSpan VerificationRetryDelay = TimeSpan.FromSeconds(10);

    // The interval between attempts to unregister during a drain.
    private static readonly TimeSpan UnregisterPollInterval = TimeSpan.FromMilliseconds(500);
    private readonly IOrchestratorClient _server;
    private readonly StepJournal _journal;
    private readonly SandboxInfrastructure _sandbox;
    private readonly FrameOutbox _outbox;
    private readonly AssignmentManager _assignments;
    private readonly WorkerServerConnection _connection;
    private readonly VaultAuthenticator? _vault;
    private readonly CancellationTokenSource _shutdownCts = new();
    private readonly TimeProvider _time;
    private Task _verificationTask = Task.CompletedTask;

    private WorkerRuntime(
        IOrchestratorClient server,
        StepJournal journal,
        SandboxInfrastructure sandbox,
        FrameOutbox outbox,
        AssignmentManager assignments,
        WorkerServerConnection connection,
        VaultAuthenticator? vault,
        TimeProvider time
    )
    {
        (_server, _journal, _sandbox, _outbox, _assignments, _connection, _vault, _time) = (
            server,
            journal,
            sandbox,
            outbox,
            assignments,
            connection,
            vault,
            time
        );
        Completion = connection.RunAsync(_shutdownCts.Token);
    }

    /// <summary>Completes when the worker has stopped. Faults if the orchestrator permanently rejects the worker.</summary>
    public Task Completion { get; }

    /// <summary>The sandbox profiles that this machine supports.</summary>
    public ImmutableArray<string> Profiles => _sandbox.Machine.SupportedProfiles;

    private SharedLoginPool SharedLogins { get; init; } = null!;

    /// <summary>Starts a worker. It connects in the background and retries indefinitely.</summary>
    /// <param name="policy">The worker's local policy check, usually <see cref="WorkerStepPolicyEvaluator"/>.</param>
    /// <param name="digests">Recomputes step digests. If null, the plan compiler's algorithm is used.</param>
    /// <exception cref="WorkerStartupException">The worker cannot run on this machine. The message explains how to fix it.</exception>
    public static async Task<WorkerRuntime> StartAsync(
        WorkerAgentOptions options, IOrchestratorClient server, IStepPolicy policy, TimeProvider time, ILoggerFactory loggerFactory,
        IStepDigestCalculator? digests = null)
    {
        if (options.Validate() is { IsEmpty: false } problems)
            throw new WorkerStartupException(string.Join("; ", problems));
        var journal = OpenJournal(options);
        try
        {
            return await BuildRuntimeAsync(options, server, journal, policy, digests ?? new WorkerStepDigestCalculator(), time, loggerFactory);
        }
        catch
        {
            journal.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Stops accepting work, finishes and reports current work, and unregisters. Sessions that are waiting for a person do not block the
    /// drain: they stay in the journal with their folders and resume at the next start. If the orchestrator is unreachable, only running
    /// steps are awaited.
    /// </summary>
    /// <param name="cancellationToken">
    /// Aborts the drain, so that running steps are killed. The next start reports their outcome as unknown.
    /// </param>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        _assignments.IsDraining = true;
        try
        {
            while (await RetryUntilSuccessfulAsync(RequestDrainAsync, cancellationToken)
                || _journal.GetStepExecutions().Any(step => step.Progress == StepProgress.Started))
            {
                if (_assignments.IsBusy())
                    await WaitBrieflyForAssignmentsAsync(cancellationToken);
                else if (await TryUnregisterAsync(cancellationToken))
                    return;
                else
                    await Task.Delay(UnregisterPollInterval, _time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // A second shutdown signal aborted the drain. Disposal kills the remaining steps.
        }
    }

    /// <summary>Stops the worker immediately and kills any running steps.</summary>
    public async ValueTask DisposeAsync()
    {
        // Close the channel first, so that steps killed by this shutdown are not reported as canceled by a user.
        await _shutdownCts.CancelAsync();
        await Completion.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await SharedLogins.DisposeAsync();
        await _assignments.StopAllCommandsAsync();
        await _verificationTask.ContinueWith(
            static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await _server.DisposeAsync();
        _journal.Dispose();
        _sandbox.Cgroups?.RemoveFolders();
        _vault?.Dispose();
        _connection.Dispose();
        _outbox.Dispose();
        _shutdownCts.Dispose();
    }

    private static StepJournal OpenJournal(WorkerAgentOptions options)
    {
        try
        {
            return StepJournal.Open(options.DataFolder);
        }
        catch (Exception error) when (error is StepJournalException or UnauthorizedAccessException or IOException)
        {
            throw new WorkerStartupException($"{error.Message}. Give the worker its own data directory (--data) with enough free space.", error);
        }
    }

    private static async Task<WorkerRuntime> BuildRuntimeAsync(
        WorkerAgentOptions options,
        IOrchestratorClient server,
        StepJournal journal,
        IStepPolicy policy,
        IStepDigestCalculator digests,
        TimeProvider time,
        ILoggerFactory loggerFactory
    )
    {
        options = options with { Capabilities = WorkerCapabilityDetector.DetectCapabilities(options) };
        var label = SandboxInfrastructure.GetSandboxLabel(options.DataFolder);
        // If the first sweep found orphaned processes, sweep again to detect any that survived.
        var processesStopped = OrphanedSandboxKiller.KillByLabel(label) == 0 || OrphanedSandboxKiller.KillByLabel(label) == 0;
        var vault = CreateVaultAuthenticator(options, time);
        var (setup, health) = await WorkerHealthMonitor.CreateAsync(options, time, loggerFactory);
        var outbox = new FrameOutbox();
        var lease = new WorkerStartLease(time);
        var credentials = new LeasedCredentialSource(
            new WorkerId(options.Name), server, vault, time, loggerFactory.CreateLogger<LeasedCredentialSource>());
        WorkerServerConnection? connection = null;
        var assignments = new AssignmentManagerFactory(options, setup, health, policy, digests, label, time, loggerFactory)
            .Create(server, journal, outbox, lease, credentials, ct => connection!.SendHeartbeatIfDueAsync(ct));
        assignments.RecoverFromJournal(processesStopped);
        connection = new WorkerServerConnection(
            options, health, server, assignments, outbox, lease, credentials.SharedLogins, time,
            loggerFactory.CreateLogger<WorkerServerConnection>());
        var agent = new WorkerRuntime(server, journal, setup, outbox, assignments, connection, vault, time)
        {
            SharedLogins = credentials.SharedLogins,
        };
        agent._verificationTask = Task.WhenAll(health.RunAsync(agent._shutdownCts.Token), RunSandboxVerificationLoopAsync(
            setup.Proofs, setup.Machine, options, time, loggerFactory.CreateLogger<WorkerRuntime>(), agent._shutdownCts.Token));
        return agent;
    }

    private static VaultAuthenticator? CreateVaultAuthenticator(WorkerAgentOptions options, TimeProvider time)
    {
        try
        {
            return options.Vault is { } vault ? new VaultAuthenticator(vault, time) : null;
        }
        catch (VaultSettingException error)
        {
            throw new WorkerStartupException(error.Message, error);
        }
    }

    /// <summary>
    /// On a worker that serves prod, re-verifies the sandbox profiles before their results expire, so that no step has to wait for
    /// verification.
    /// </summary>
    private static async Task RunSandboxVerificationLoopAsync(
        SandboxVerifier proofs,
        MachineSandboxSupport machine,
        WorkerAgentOptions options,
        TimeProvider time,
        ILogger log,
        CancellationToken cancellationToken
    )
    {
        if (options.UseNoopExecutor || !options.Environments.Contains(Sessions.TargetEnvironment.Prod))
            return;
        while (!cancellationToken.IsCancellationRequested)
        {
            var delay = options.ProofMaxAge / 2;
            foreach (var profile in machine.SupportedProfiles.Select(name => SandboxProfile.FindByName(name)!).Where(p => p.RequiresProbe))
            {
                var proof = await proofs.RefreshVerificationAsync(profile);
                if (proof.FirstFailure is null)
                    LogProfileVerified(log, profile.Name, proof.Results.Length);
                else if (proof.FirstFailure is { IsInconclusive: true } unfinishedProbe)
                    LogVerificationInconclusive(log, profile.Name, unfinishedProbe.Failure!);
                else
                    LogVerificationFailed(log, profile.Name, proof.FirstFailure.Control, proof.FirstFailure.Name, proof.FirstFailure.Failure!);
                if (proof.FirstFailure is { IsInconclusive: true } && delay > VerificationRetryDelay)
                    delay = VerificationRetryDelay;
            }

            await Task.Delay(delay, time, cancellationToken)
                .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
    }

    [LoggerMessage(3311, LogLevel.Information, "sandbox profile {Profile} verified: all {Probes} escape attempts were blocked")]
    private static partial void LogProfileVerified(ILogger logger, string profile, int probes);

    [LoggerMessage(3313, LogLevel.Warning,
        "the verification result for sandbox profile {Profile} is {Problem}; steps that use it cannot start until verification finishes")]
    private static partial void LogVerificationInconclusive(ILogger logger, string profile, string problem);

    [LoggerMessage(3312, LogLevel.Error, "sandbox profile {Profile} failed verification: control {Control}, probe {Probe}: {Problem}")]
    private static partial void LogVerificationFailed(ILogger logger, string profile, string control, string probe, string problem);

    private async Task<bool> RequestDrainAsync(CancellationToken cancellationToken)
    {
        await _server.DrainWorkerAsync(cancellationToken);
        return true;
    }

    /// <summary>
    /// Tries to unregister the worker. The orchestrator decides, because it knows which sessions are only waiting for a person.
    /// </summary>
    private async Task<bool> TryUnregisterAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _server.UnregisterWorkerAsync(cancellationToken);
        }
        catch (OrchestratorClientException)
        {
            return false;
        }
    }

    /// <summary>Waits until the worker has no assignments, for at most one poll interval.</summary>
    private async Task WaitBrieflyForAssignmentsAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _assignments.WaitUntilEmptyAsync().WaitAsync(UnregisterPollInterval, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // Check again: the remaining sessions may now only be waiting for a person.
        }
    }

    /// <summary>
    /// Retries a call until it returns true. Returns false if the orchestrator has not responded for <see cref="DrainUnreachableTimeout"/>.
    /// </summary>
    private async Task<bool> RetryUntilSuccessfulAsync(Func<CancellationToken, Task<bool>> call, CancellationToken cancellationToken)
    {
        var backoff = new JitteredBackoff(Random.Shared);
        var lastResponseAt = _time.GetTimestamp();
        while (DrainUnreachableTimeout - _time.GetElapsedTime(lastResponseAt) is var remaining && remaining > TimeSpan.Zero)
        {
            try
            {
                if (await call(cancellationToken).WaitAsync(remaining, _time, cancellationToken))
                    return true;
                lastResponseAt = _time.GetTimestamp();
            }
            catch (Exception error) when (error is OrchestratorClientException or TimeoutException && !cancellationToken.IsCancellationRequested)
            {
                // Retry until the orchestrator has been unreachable for too long.
            }

            await Task.Delay(backoff.GetNextDelay(), _time, cancellationToken);
        }

        return false;
    }

    /// <summary>Creates the assignment manager and the components that it uses to check and run steps.</summary>
    private sealed class AssignmentManagerFactory(
        WorkerAgentOptions options,
        SandboxInfrastructure setup,
        WorkerHealthMonitor health,
        IStepPolicy policy,
        IStepDigestCalculator digests,
        string label,
        TimeProvider time,
        ILoggerFactory loggerFactory
    )
    {
        public AssignmentManager Create(
            IOrchestratorClient server,
            StepJournal journal,
            FrameOutbox outbox,
            WorkerStartLease lease,
            LeasedCredentialSource credentials,
            Func<CancellationToken, Task> sendHeartbeat
        )
        {
            var folders = new WorkFolderManager(options.DataFolder, time);
            var targets = new NetworkTargetResolver(EgressAddressPolicy.Parse(options.NetworkAllow) ?? EgressAddressPolicy.Default)
            {
                GatewayPorts = options.GatewayPorts,
            };
            var paths = new WritablePathValidator([Path.GetFullPath(options.DataFolder), .. options.PrivatePaths]);
            var runner = new StepRunner(
                journal,
                outbox,
                CreateStepExecutor(targets),
                new StepCommandValidator(new WorkerId(options.Name), policy, digests, paths),
                credentials,
                new StepFileTransferService(server, folders, new(options.DataFolder, options.FolderCacheBytes, time)),
                options.Redaction,
                folders,
                new StepConcurrencyLimiter(options.MaxConcurrency),
                lease,
                sendHeartbeat,
                time,
                loggerFactory.CreateLogger<StepRunner>()
            );
            var preflight = new PreflightChecker(
                setup.Machine,
                options.UseNoopExecutor ? null : setup.Proofs,
                targets,
                options.Capabilities,
                policy,
                paths,
                folders,
                health.CheckDisk
            );
            return new AssignmentManager(
                journal,
                outbox,
                runner,
                preflight,
                folders,
                options.MaxConcurrency + options.MaxWaiting,
                time,
                loggerFactory.CreateLogger<AssignmentManager>()
            );
        }

        private IStepExecutor CreateStepExecutor(NetworkTargetResolver targets)
        {
            if (options.UseNoopExecutor)
                return new NoopStepExecutor();
            var commands = new StepCommandRunner(setup.Launcher, targets, time, label);
            var roles = options.Aws is { } aws ? new AwsRoleSource(aws, Environment.GetEnvironmentVariable, time) : null;
            ImmutableArray<IChangeHandler> handlers =
            [
                new KubernetesChangeHandler(commands, setup.Launcher, targets, time),
                new HostChangeHandler(commands, setup.Launcher, time, label),
                new DatabaseChangeHandler(commands, targets, time),
                new CloudCommandHandler(commands, targets, new CloudLoginProvider(roles)),
                .. ChangeHandlers.CreateRegistered(commands),
            ];
            return new SandboxStepExecutor(commands, handlers, setup.Machine, setup.Proofs, time, options.OutputLimitBytes);
        }
    }
}
