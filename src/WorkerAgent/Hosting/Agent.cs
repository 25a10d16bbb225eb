using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.VaultIntegration.Logins;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// A worker: connects to an orchestrator, accepts sessions and runs their steps. It runs either as a separate process or inside the server
/// (<c>transport_channel</c> is <c>in_process</c>) with an in-process <see cref="IAgentServer"/>.
/// </summary>
public sealed partial class Agent : IAsyncDisposable
{
    // How long a drain waits for an unreachable orchestrator. Longer than a typical reconnect, but shorter than an init system's stop
    // timeout.
    private static readonly TimeSpan LongestAbsence = TimeSpan.FromSeconds(5);

    /// <summary>The delay before sandbox verification is retried after any failure.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    // The interval between attempts to unregister during a drain.
    private static readonly TimeSpan LeavePeriod = TimeSpan.FromMilliseconds(500);
    private readonly IAgentServer _server;
    private readonly StepJournal _journal;
    private readonly CgroupTree? _cgroups;
    private readonly Outbox _outbox;
    private readonly AssignmentManager _assignments;
    private readonly AgentConnection _connection;
    private readonly VaultAuthenticator? _vault;
    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _time;
    private Task _proving = Task.CompletedTask;

    private Agent(
        IAgentServer server,
        StepJournal journal,
        CgroupTree? cgroups,
        Outbox outbox,
        AssignmentManager assignments,
        AgentConnection connection,
        VaultAuthenticator? vault,
        TimeProvider time
    )
    {
        (_server, _journal, _cgroups, _outbox, _assignments, _connection, _vault, _time) = (
            server,
            journal,
            cgroups,
            outbox,
            assignments,
            connection,
            vault,
            time
        );
        Completion = connection.Run(_stop.Token);
    }

    /// <summary>Completes when the worker has stopped. Faults if the orchestrator permanently rejects the worker.</summary>
    public Task Completion { get; }

    /// <summary>The sandbox profiles that this machine supports.</summary>
    public ImmutableArray<string> Profiles { get; private init; } = [];

    /// <summary>Starts a worker. It connects in the background and retries indefinitely.</summary>
    /// <param name="policy">The worker's local policy check, usually <see cref="EvaluatedPolicy"/>.</param>
    /// <param name="digests">Recomputes step digests. If null, the plan compiler's algorithm is used.</param>
    /// <exception cref="AgentStartException">The worker cannot run on this machine. The message explains how to fix it.</exception>
    public static async Task<Agent> Start(
        AgentOptions options, IAgentServer server, IStepPolicy policy, TimeProvider time, ILoggerFactory logs, IStepDigest? digests = null)
    {
        if (options.Problems() is { IsEmpty: false } problems)
            throw new AgentStartException(string.Join("; ", problems));
        var journal = OpenJournal(options);
        try
        {
            return await Build(options, server, journal, policy, digests ?? new RecomputedDigest(), time, logs);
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
    public async Task Drain(CancellationToken cancellationToken)
    {
        _assignments.IsDraining = true;
        try
        {
            while (await IsDone(DrainAtServer, cancellationToken) || _journal.Steps().Any(step => step.Progress == StepProgress.Started))
            {
                if (_assignments.IsBusy())
                    await AwaitEmpty(cancellationToken);
                else if (await HasLeft(cancellationToken))
                    return;
                else
                    await Task.Delay(LeavePeriod, _time, cancellationToken);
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
        await _stop.CancelAsync();
        await Completion.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await _assignments.StopAll();
        await _proving.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await _server.DisposeAsync();
        _journal.Dispose();
        _cgroups?.Close();
        _vault?.Dispose();
        _connection.Dispose();
        _outbox.Dispose();
        _stop.Dispose();
    }

    private static StepJournal OpenJournal(AgentOptions options)
    {
        try
        {
            return StepJournal.Open(options.DataFolder);
        }
        catch (Exception error) when (error is JournalException or UnauthorizedAccessException or IOException)
        {
            throw new AgentStartException($"{error.Message}. Give the worker its own data directory (--data) with enough free space.", error);
        }
    }

    private static async Task<Agent> Build(
        AgentOptions options,
        IAgentServer server,
        StepJournal journal,
        IStepPolicy policy,
        IStepDigest digests,
        TimeProvider time,
        ILoggerFactory logs
    )
    {
        options = options with { Capabilities = OwnCapabilities.Of(options) };
        var label = SandboxSetup.LabelFor(options.DataFolder);
        // If the first sweep found orphaned processes, sweep again to detect any that survived.
        var processesStopped = OrphanSweep.Run(label) == 0 || OrphanSweep.Run(label) == 0;
        var vault = OpenVault(options, time);
        var setup = await SandboxSetup.Open(options, time);
        var outbox = new Outbox();
        var lease = new Lease(time);
        var folders = new WorkFolders(options.DataFolder, time);
        var targets = new TargetResolver(EgressRules.Parse(options.NetworkAllow) ?? EgressRules.Default) { GatewayPorts = options.GatewayPorts };
        var paths = new WritablePaths([Path.GetFullPath(options.DataFolder), .. options.PrivatePaths]);
        IStepExecutor executor = options.NoopExecutor
            ? new NoopStepExecutor()
            : new SandboxStepExecutor(
                new CommandProcess(setup.Launcher, targets, time, label),
                setup.Machine,
                setup.Proofs,
                time,
                options.OutputLimitBytes
            );
        var credentials = new LeasedCredentials(new WorkerId(options.Name), server, vault, time, logs.CreateLogger<LeasedCredentials>());
        AgentConnection? connection = null;
        var runner = new StepRunner(
            journal,
            outbox,
            executor,
            new CommandCheck(new WorkerId(options.Name), policy, digests, paths),
            credentials,
            new GivenFiles(server, folders),
            options.Redaction,
            folders,
            new StepTurns(options.MaxConcurrency),
            lease,
            cancel => connection!.HeartbeatNow(cancel),
            time,
            logs.CreateLogger<StepRunner>()
        );
        var preflight = new Preflight(
            setup.Machine,
            options.NoopExecutor ? null : setup.Proofs,
            targets,
            options.Capabilities,
            policy,
            paths,
            folders
        );
        var assignments = new AssignmentManager(
            journal,
            outbox,
            runner,
            preflight,
            folders,
            options.MaxConcurrency + options.MaxWaiting,
            time,
            logs.CreateLogger<AssignmentManager>()
        );
        assignments.Recover(processesStopped);
        connection = new AgentConnection(
            options,
            setup.Machine.Provided,
            server,
            assignments,
            outbox,
            lease,
            time,
            logs.CreateLogger<AgentConnection>()
        );
        var agent = new Agent(server, journal, setup.Cgroups, outbox, assignments, connection, vault, time) { Profiles = setup.Machine.Provided };
        agent._proving = KeepProven(setup.Proofs, setup.Machine, options, time, logs.CreateLogger<Agent>(), agent._stop.Token);
        return agent;
    }

    private static VaultAuthenticator? OpenVault(AgentOptions options, TimeProvider time)
    {
        try
        {
            return options.Vault is { } vault ? new VaultAuthenticator(vault, time) : null;
        }
        catch (VaultSettingException error)
        {
            throw new AgentStartException(error.Message, error);
        }
    }

    /// <summary>
    /// On a worker that serves prod, re-verifies the sandbox profiles before their results expire, so that no step has to wait for
    /// verification.
    /// </summary>
    private static async Task KeepProven(
        ControlProofs proofs,
        MachineControls machine,
        AgentOptions options,
        TimeProvider time,
        ILogger log,
        CancellationToken cancellationToken
    )
    {
        if (options.NoopExecutor || !options.Environments.Contains(Sessions.TargetEnvironment.Prod))
            return;
        var profiles = machine.Provided.Select(SandboxProfile.Find).OfType<SandboxProfile>().Where(profile => profile.Proven).ToList();
        while (!cancellationToken.IsCancellationRequested)
        {
            var pause = options.ProofMaxAge / 2;
            foreach (var profile in profiles)
            {
                var proof = await proofs.Renew(profile);
                if (proof.Broken is null)
                    LogProven(log, profile.Name, proof.Results.Length);
                else if (proof.Broken is { IsOpen: true } open)
                    LogOpen(log, profile.Name, open.Broken!);
                else
                    LogBroken(log, profile.Name, proof.Broken.Control, proof.Broken.Name, proof.Broken.Broken!);
                if (proof.Broken is not null && pause > PauseAfterFailure)
                    pause = PauseAfterFailure;
            }

            await Task.Delay(pause, time, cancellationToken)
                .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
    }

    [LoggerMessage(3311, LogLevel.Information, "sandbox profile {Profile} verified: all {Probes} escape attempts were blocked")]
    private static partial void LogProven(ILogger logger, string profile, int probes);

    [LoggerMessage(3313, LogLevel.Warning,
        "the verification result for sandbox profile {Profile} is {Problem}; steps that use it cannot start until verification finishes")]
    private static partial void LogOpen(ILogger logger, string profile, string problem);

    [LoggerMessage(3312, LogLevel.Error, "sandbox profile {Profile} failed verification: control {Control}, probe {Probe}: {Problem}")]
    private static partial void LogBroken(ILogger logger, string profile, string control, string probe, string problem);

    private async Task<bool> DrainAtServer(CancellationToken cancellationToken)
    {
        await _server.Drain(cancellationToken);
        return true;
    }

    /// <summary>
    /// Tries to unregister the worker. The orchestrator decides, because it knows which sessions are only waiting for a person.
    /// </summary>
    private async Task<bool> HasLeft(CancellationToken cancellationToken)
    {
        try
        {
            return await _server.Unregister(cancellationToken);
        }
        catch (AgentServerException)
        {
            return false;
        }
    }

    /// <summary>Waits until the worker has no assignments, for at most one poll interval.</summary>
    private async Task AwaitEmpty(CancellationToken cancellationToken)
    {
        try
        {
            await _assignments.WhenEmpty().WaitAsync(LeavePeriod, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // Check again: the remaining sessions may now only be waiting for a person.
        }
    }

    /// <summary>
    /// Retries a call until it returns true. Returns false if the orchestrator has not responded for <see cref="LongestAbsence"/>.
    /// </summary>
    private async Task<bool> IsDone(Func<CancellationToken, Task<bool>> call, CancellationToken cancellationToken)
    {
        var backoff = new Backoff(Random.Shared);
        var heardAt = _time.GetTimestamp();
        while (LongestAbsence - _time.GetElapsedTime(heardAt) is var left && left > TimeSpan.Zero)
        {
            try
            {
                if (await call(cancellationToken).WaitAsync(left, _time, cancellationToken))
                    return true;
                heardAt = _time.GetTimestamp();
            }
            catch (Exception error) when (error is AgentServerException or TimeoutException && !cancellationToken.IsCancellationRequested)
            {
                // Retry until the orchestrator has been unreachable for too long.
            }

            await Task.Delay(backoff.Next(), _time, cancellationToken);
        }

        return false;
    }
}
