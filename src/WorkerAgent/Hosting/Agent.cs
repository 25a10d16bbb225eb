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
/// A worker: connects to an orchestrator, takes sessions, runs their steps. In a process of its own, or within the host
/// (<c>transport_channel</c> <c>in_process</c>) over an <see cref="IAgentServer"/> that needs no network.
/// </summary>
public sealed partial class Agent : IAsyncDisposable
{
    // Longer than a connection takes to come back, shorter than an init system's patience.
    private static readonly TimeSpan LongestAbsence = TimeSpan.FromSeconds(5);

    /// <summary>After a sandbox was not proven, whatever the reason, it is tried again this soon.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    // Between two questions whether the orchestrator can do without this worker.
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

    /// <summary>Ends when the agent has stopped; fails when the orchestrator refused it for good.</summary>
    public Task Completion { get; }

    /// <summary>Profiles that this machine can provide.</summary>
    public ImmutableArray<string> Profiles { get; private init; } = [];

    /// <summary>Starts a worker. It connects in the background, for as long as it takes.</summary>
    /// <param name="policy">The worker's own judgement, usually <see cref="EvaluatedPolicy"/>.</param>
    /// <param name="digests">How digests are computed again; by the plan compiler's own rule when null.</param>
    /// <exception cref="AgentStartException">It cannot run here; the message says what to do.</exception>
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
    /// Takes nothing new, finishes what it has, reports it, unregisters and stops. Sessions that wait for a person do not keep it: they stand in the
    /// journal with their folders, and the next start takes them up. While the orchestrator is away only steps that run are waited for.
    /// </summary>
    /// <param name="cancellationToken">Stops at once: kills what runs. The next start reports it as unknown.</param>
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
            // The second signal: what is left is killed by the disposal.
        }
    }

    /// <summary>Stops at once. Steps that run are killed.</summary>
    public async ValueTask DisposeAsync()
    {
        // The channel first: a step that is killed here was not cancelled by anyone, so its end is not reported as if it had been.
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
        // A second sweep finds what the first one could not kill.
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

    /// <summary>Where the worker serves prod, its proofs are taken again before they are too old, so that no step waits for one.</summary>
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

    /// <summary>Whether the orchestrator lets this worker go: it knows which sessions wait for a person.</summary>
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

    /// <summary>Waits for a moment, or less when nothing is held any more.</summary>
    private async Task AwaitEmpty(CancellationToken cancellationToken)
    {
        try
        {
            await _assignments.WhenEmpty().WaitAsync(LeavePeriod, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // What is held may wait for a person by now.
        }
    }

    /// <summary>Repeats a call until it is done; false when the orchestrator has not answered for <see cref="LongestAbsence"/>.</summary>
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
                // Tried again until the absence is too long.
            }

            await Task.Delay(backoff.Next(), _time, cancellationToken);
        }

        return false;
    }
}
