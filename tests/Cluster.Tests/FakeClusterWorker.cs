using System.Collections.Concurrent;
using System.Threading.Channels;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Cluster;

/// <summary>
/// A fake worker that starts no processes. It accepts every assignment, records each command and reports each step in one batch. Like a
/// real worker, it resends frames that were rejected as unavailable and never runs a command twice.
/// </summary>
internal sealed class FakeClusterWorker : IAgentChannel
{
    private readonly Channel<SessionFrame> _incoming = Channel.CreateUnbounded<SessionFrame>();
    private readonly ConcurrentDictionary<string, StepOutcome> _outcomes = new();
    private readonly Func<SessionId, IExecutionSession> _getSession;
    private readonly Func<CommandFrame, StepOutcome> _execute;

    public FakeClusterWorker(WorkerId id, Func<SessionId, IExecutionSession> getSession, Func<CommandFrame, StepOutcome>? execute = null)
    {
        (Id, _getSession, _execute) = (id, getSession, execute ?? (_ => StepOutcome.Succeeded));
        _ = ProcessFramesAsync();
    }

    public WorkerId Id { get; }

    /// <summary>The idempotency key of each command that was executed. A duplicate key would mean that a step ran twice.</summary>
    public ConcurrentQueue<string> ExecutedCommands { get; } = new();

    public Task Send(SessionFrame frame)
    {
        _incoming.Writer.TryWrite(frame);
        return Task.CompletedTask;
    }

    public Task Close(string reason) => Task.CompletedTask;

    /// <summary>Returns the frames that accept an assignment or report a successful command.</summary>
    public static SessionFrame[] CreateReplies(SessionFrame frame) => frame switch
    {
        AssignFrame assign => [CreateAckFrame(assign), CreatePreflightFrame(assign)],
        CommandFrame command => [CreateStartedFrame(command), CreateOutputFrame(command), CreateResultFrame(command, StepOutcome.Succeeded)],
        _ => [],
    };

    private async Task ProcessFramesAsync()
    {
        await foreach (var frame in _incoming.Reader.ReadAllAsync())
        {
            // Do not await, so that one session does not block another.
            if (frame is AssignFrame assign) _ = ReportFramesWithRetryAsync(assign.SessionId, CreateAckFrame(assign), CreatePreflightFrame(assign));
            else if (frame is CommandFrame command) _ = ExecuteCommandAsync(command);
        }
    }

    private async Task ExecuteCommandAsync(CommandFrame command)
    {
        if (_outcomes.TryAdd(command.IdempotencyKey!, _execute(command))) ExecutedCommands.Enqueue(command.IdempotencyKey!);
        await ReportFramesWithRetryAsync(command.SessionId, CreateStartedFrame(command), CreateOutputFrame(command),
            CreateResultFrame(command, _outcomes[command.IdempotencyKey!]));
    }

    private async Task ReportFramesWithRetryAsync(SessionId session, params SessionFrame[] frames)
    {
        while (true)
        {
            try
            {
                var receipts = await _getSession(session).ReportFramesAsync(Id, [.. frames]);
                if (!receipts.Any(r => r.Code is "unavailable")) return;
            }
            catch (Exception)
            {
                // The server is temporarily down. Retry.
            }

            await Task.Yield();
        }
    }

    private static AssignmentAckFrame CreateAckFrame(AssignFrame frame) =>
        new() { SessionId = frame.SessionId, AssignmentId = frame.AssignmentId, Accepted = true };

    private static PreflightFrame CreatePreflightFrame(AssignFrame frame) =>
        new() { SessionId = frame.SessionId, AssignmentId = frame.AssignmentId, Ok = true };

    private static StepStartedFrame CreateStartedFrame(CommandFrame command) =>
        new()
        {
            SessionId = command.SessionId,
            AssignmentId = command.AssignmentId,
            StepNumber = command.StepNumber,
            Attempt = command.Attempt,
            IsRollback = command.IsRollback
        };

    private static StepOutputFrame CreateOutputFrame(CommandFrame command) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        StreamSeq = 1,
        ChunkType = "stdout",
        Data = "done\n",
    };

    private static StepResultFrame CreateResultFrame(CommandFrame command, StepOutcome outcome) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        Status = outcome,
        ExitCode = outcome == StepOutcome.Succeeded ? 0 : 1,
        ExecutionMs = 1,
        LastStreamSeq = 1,
    };
}
