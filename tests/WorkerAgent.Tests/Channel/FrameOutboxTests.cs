using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Tests what happens to queued frames when their assignment ends before they are sent.</summary>
public sealed class FrameOutboxTests
{
    private static readonly SessionId Session = new(7);
    private static readonly AssignmentId Assignment = AssignmentId.ForSession(Session, 1);

    [Fact]
    public async Task EnqueueOutput_FrameDiscarded_IsNotReportedAsAcknowledged()
    {
        using var outbox = new FrameOutbox();
        TaskCompletionSource[] acknowledged = [new(), new()];
        foreach (var (index, signal) in acknowledged.Index())
        {
            var frame = new StepOutputFrame
            {
                SessionId = Session,
                AssignmentId = Assignment,
                StepNumber = 1,
                StreamSeq = index + 1,
                ChunkType = "kubernetes",
                Data = "",
            };
            await outbox.EnqueueOutputAsync(new(Assignment, 1, 1, false), frame, CancellationToken.None, signal);
        }

        outbox.AcknowledgeOutput(new OutputAckFrame { SessionId = Session, StepNumber = 1, StreamSeq = 1 });
        outbox.DiscardAssignmentFrames(Assignment);

        acknowledged.Select(signal => signal.Task.IsCompleted).ShouldBe([true, false]);
    }

    [Fact]
    public async Task DiscardAssignmentFrames_FailedPreflightQueued_StillSendsIt()
    {
        using var outbox = new FrameOutbox();
        outbox.EnqueueDeferred(new AssignmentAckFrame { SessionId = Session, AssignmentId = Assignment, Accepted = true });
        outbox.Enqueue(new PreflightFrame { SessionId = Session, AssignmentId = Assignment, Ok = false });
        outbox.DiscardAssignmentFrames(Assignment);

        var sent = await outbox.ReadNextBatchAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
        sent.Select(frame => frame.GetType()).ShouldBe([typeof(AssignmentAckFrame), typeof(PreflightFrame)]);
    }

    [Fact]
    public async Task DiscardAssignmentFrames_ProgressFramesQueued_KeepsOnlyResult()
    {
        using var outbox = new FrameOutbox();
        outbox.Enqueue(
            new PreflightFrame
            {
                SessionId = Session,
                AssignmentId = Assignment,
                Ok = true,
            }
        );
        outbox.Enqueue(
            new StepStartedFrame
            {
                SessionId = Session,
                AssignmentId = Assignment,
                StepNumber = 1,
            }
        );
        outbox.Enqueue(
            new StepResultFrame
            {
                SessionId = Session,
                AssignmentId = Assignment,
                StepNumber = 1,
                Attempt = 1,
                Status = Cavra.Actors.Sessions.StepOutcome.Failed,
            }
        );
        outbox.DiscardAssignmentFrames(Assignment);

        (await outbox.ReadNextBatchAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30))).ShouldHaveSingleItem()
            .ShouldBeOfType<StepResultFrame>();
    }
}
