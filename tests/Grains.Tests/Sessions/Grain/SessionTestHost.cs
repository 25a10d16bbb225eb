using System.Collections.Concurrent;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Grains.Targets;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Simulation;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>A virtual silo with the real session grain, stand-ins for the grains that it calls, and a manual clock.</summary>
internal sealed class SessionTestHost : IAsyncDisposable
{
    private ServiceProvider? _services;

    private readonly ITurnExecutor? _executor;

    private SessionTestHost(ManualTimeProvider? time, ITurnExecutor? executor, InMemorySessionJournal? journal) =>
        (Time, _executor, Journal) = (time ?? new(T0) { JumpsToTarget = true }, executor, journal ?? new());

    public InMemorySessionJournal Journal { get; }
    public InMemoryTargetStore Targets { get; } = new();
    public SessionStandInState StandIns { get; } = new();
    public ManualTimeProvider Time { get; }
    public CountingReminderStore Reminders { get; } = new();
    public IExecutionSession Session => Host.GetGrain<IExecutionSession>(TestSessionId.Value);
    public VirtualSilo Host => _services!.GetRequiredService<VirtualSilo>();

    public static async Task<SessionTestHost> StartAsync(
        ManualTimeProvider? time = null, ITurnExecutor? executor = null, InMemorySessionJournal? journal = null)
    {
        var host = new SessionTestHost(time, executor, journal);
        await host.StartSiloAsync();
        return host;
    }

    /// <summary>Restarts the silo, discarding all grain state held in memory.</summary>
    public async Task RestartAsync()
    {
        await _services!.DisposeAsync();
        await StartSiloAsync();
    }

    public async Task<SessionReply> SubmitNewSessionAsync(SessionPlan plan, IdempotencyMark? mark = null, string ticket = "INC-1", long number = 0) =>
        await Host.GetGrain<IExecutionSession>(number == 0 ? TestSessionId.Value : number)
            .ExecuteCommandAsync(
                new CreateSession
                {
                    Actor = Operator,
                    TicketId = ticket,
                    Plan = plan,
                    Idempotency = mark,
                    TraceId = "4bf92f3577b34da6a3ce929d0e0e4736",
                    Traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
                }
            );

    public Task<ImmutableArray<FrameReceipt>> ReportFramesAsync(params SessionFrame[] frames) => Session.ReportFramesAsync(WorkerA, [.. frames]);

    /// <summary>Creates a session, accepts its assignment and returns the first command frame.</summary>
    public async Task<CommandFrame> RunToFirstCommandAsync(SessionPlan plan)
    {
        (await SubmitNewSessionAsync(plan)).Refusal.ShouldBeNull();
        var assign = await StandIns.WaitForNextFrameAsync<AssignFrame>();
        await ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));
        return await StandIns.WaitForNextFrameAsync<CommandFrame>();
    }

    public static AssignmentAckFrame CreateAckFrame(AssignFrame assign) =>
        new() { SessionId = TestSessionId, AssignmentId = assign.AssignmentId, Accepted = true };

    public static PreflightFrame CreatePreflightFrame(AssignFrame assign) =>
        new() { SessionId = TestSessionId, AssignmentId = assign.AssignmentId, Ok = true };

    public static StepStartedFrame CreateStartedFrame(CommandFrame command) =>
        new()
        {
            SessionId = TestSessionId,
            AssignmentId = command.AssignmentId,
            StepNumber = command.StepNumber,
            Attempt = command.Attempt,
            IsRollback = command.IsRollback,
        };

    public static StepOutputFrame CreateOutputFrame(CommandFrame command, long seq) => new()
    {
        SessionId = TestSessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        StreamSeq = seq,
        ChunkType = "stdout",
        Data = "hello\n",
    };

    public static StepResultFrame CreateResultFrame(CommandFrame command, long lastSeq = 0) => new()
    {
        SessionId = TestSessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        Status = StepOutcome.Succeeded,
        ExitCode = 0,
        ExecutionMs = 1,
        LastStreamSeq = lastSeq,
    };

    public async ValueTask DisposeAsync() => await _services!.DisposeAsync();

    private async Task StartSiloAsync()
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddSingleton<TimeProvider>(Time);
        services.AddSingleton<ISessionJournal>(Journal);
        services.AddSingleton<IWorkerStore>(new InMemoryGrainStores());
        services.AddSingleton<IAuditLog>(Journal);
        services.AddSingleton<ITargetStore>(Targets);
        services.AddSingleton(StandIns);
        services.AddSingleton(SessionTestData.Options);
        services.AddSingleton<IReminderStore>(Reminders);
        if (_executor is not null) services.AddSingleton(_executor);
        services.AddSafeguardStandIns();
        services.AddVirtualSilo(options =>
        {
            options
                .AddGrain<ExecutionSession>()
                .AddGrain<DispatchStandIn>()
                .AddGrain<WorkerStandIn>()
                .AddGrain<ApprovalStandIn>()
                .AddGrain<TargetLocksGrain>();
        });
        _services = services.BuildServiceProvider();
        await Host.StartAsync();
    }
}

/// <summary>An in-memory reminder table that counts writes and can simulate an outage.</summary>
internal sealed class CountingReminderStore : IReminderStore
{
    private readonly ConcurrentDictionary<(GrainId, string), StoredReminder> _rows = new();
    private int _version;

    public int WriteCount => _version;
    public int Count => _rows.Count;

    /// <summary>While true, single-row reads, upserts and removals throw and are counted in <see cref="FailedCallCount"/>.</summary>
    public bool IsDown { get; set; }
    public int FailedCallCount { get; private set; }

    public Task<StoredReminder?> ReadRowAsync(GrainId grainId, string reminderName)
    {
        ThrowIfDown();
        return Task.FromResult(_rows.GetValueOrDefault((grainId, reminderName)));
    }

    public Task<IReadOnlyList<StoredReminder>> ReadRowsAsync(GrainId grainId) =>
        Task.FromResult<IReadOnlyList<StoredReminder>>([.. _rows.Values.Where(r => r.GrainId == grainId)]);

    public Task<IReadOnlyList<StoredReminder>> ReadDueRowsAsync(DateTimeOffset until, int limit) =>
        Task.FromResult<IReadOnlyList<StoredReminder>>([.. _rows.Values.Where(r => r.NextDue <= until).OrderBy(r => r.NextDue).Take(limit)]);

    public Task<string> UpsertRowAsync(StoredReminder entry)
    {
        ThrowIfDown();
        var etag = Interlocked.Increment(ref _version).ToString(System.Globalization.CultureInfo.InvariantCulture);
        _rows[(entry.GrainId, entry.ReminderName)] = entry with { ETag = etag };
        return Task.FromResult(etag);
    }

    public Task<bool> AdvanceRowAsync(GrainId grainId, string reminderName, string eTag, DateTimeOffset nextDue)
    {
        if (!_rows.TryGetValue((grainId, reminderName), out var row) || row.ETag != eTag) return Task.FromResult(false);
        _rows[(grainId, reminderName)] = row with { NextDue = nextDue };
        return Task.FromResult(true);
    }

    private void ThrowIfDown()
    {
        if (!IsDown) return;
        FailedCallCount++;
        throw new StoreUnavailableException();
    }

    public Task<bool> RemoveRowAsync(GrainId grainId, string reminderName, string eTag)
    {
        ThrowIfDown();
        return Task.FromResult(
            _rows.TryGetValue((grainId, reminderName), out var row) && row.ETag == eTag && _rows.TryRemove((grainId, reminderName), out _)
        );
    }
}
