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
internal sealed class RobotWorker : IAgentChannel
{
    private readonly Channel<SessionFrame> _down = Channel.CreateUnbounded<SessionFrame>();
    private readonly ConcurrentDictionary<string, StepOutcome> _done = new();
    private readonly Func<SessionId, IExecutionSession> _session;
    private readonly Func<CommandFrame, StepOutcome> _run;

    public RobotWorker(WorkerId id, Func<SessionId, IExecutionSession> session, Func<CommandFrame, StepOutcome>? run = null)
    {
        (Id, _session, _run) = (id, session, run ?? (_ => StepOutcome.Succeeded));
        _ = Work();
    }

    public WorkerId Id { get; }

    /// <summary>The idempotency key of each command that was executed. A duplicate key would mean that a step ran twice.</summary>
    public ConcurrentQueue<string> Ran { get; } = new();

    public Task Send(SessionFrame frame)
    {
        _down.Writer.TryWrite(frame);
        return Task.CompletedTask;
    }

    public Task Close(string reason) => Task.CompletedTask;

    /// <summary>Returns the frames that accept an assignment or report a successful command.</summary>
    public static SessionFrame[] CreateReplies(SessionFrame frame) => frame switch
    {
        AssignFrame assign => [Yes(assign), Ready(assign)],
        CommandFrame command => [Started(command), Output(command), Result(command, StepOutcome.Succeeded)],
        _ => [],
    };

    private async Task Work()
    {
        await foreach (var frame in _down.Reader.ReadAllAsync())
        {
            // Do not await, so that one session does not block another.
            if (frame is AssignFrame assign) _ = Tell(assign.SessionId, Yes(assign), Ready(assign));
            else if (frame is CommandFrame command) _ = Run(command);
        }
    }

    private async Task Run(CommandFrame command)
    {
        if (_done.TryAdd(command.IdempotencyKey!, _run(command))) Ran.Enqueue(command.IdempotencyKey!);
        await Tell(command.SessionId, Started(command), Output(command), Result(command, _done[command.IdempotencyKey!]));
    }

    private async Task Tell(SessionId session, params SessionFrame[] frames)
    {
        while (true)
        {
            try
            {
                var receipts = await _session(session).ReportFramesAsync(Id, [.. frames]);
                if (!receipts.Any(r => r.Code is "unavailable")) return;
            }
            catch (Exception)
            {
                // The server is temporarily down. Retry.
            }

            await Task.Yield();
        }
    }

    private static AssignmentAckFrame Yes(AssignFrame f) => new() { SessionId = f.SessionId, AssignmentId = f.AssignmentId, Accepted = true };

    private static PreflightFrame Ready(AssignFrame f) => new() { SessionId = f.SessionId, AssignmentId = f.AssignmentId, Ok = true };

    private static StepStartedFrame Started(CommandFrame c) =>
        new() { SessionId = c.SessionId, AssignmentId = c.AssignmentId, StepNumber = c.StepNumber, Attempt = c.Attempt, IsRollback = c.IsRollback };

    private static StepOutputFrame Output(CommandFrame c) => new()
    {
        SessionId = c.SessionId,
        AssignmentId = c.AssignmentId,
        StepNumber = c.StepNumber,
        Attempt = c.Attempt,
        IsRollback = c.IsRollback,
        StreamSeq = 1,
        ChunkType = "stdout",
        Data = "done\n",
    };

    private static StepResultFrame Result(CommandFrame c, StepOutcome outcome) => new()
    {
        SessionId = c.SessionId,
        AssignmentId = c.AssignmentId,
        StepNumber = c.StepNumber,
        Attempt = c.Attempt,
        IsRollback = c.IsRollback,
        Status = outcome,
        ExitCode = outcome == StepOutcome.Succeeded ? 0 : 1,
        ExecutionMs = 1,
        LastStreamSeq = 1,
    };
}
