using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.ApiHost.Tests.Agents;

public sealed class AgentLinkTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task ReportCancelledWhileTheChannelLives_TheWorkerIsTold_AndTheNextFrameOfTheSessionIsReported()
    {
        var cancelled = 1;
        var session = Recorder.Of<IExecutionSession>(
            (_, args) =>
                cancelled-- > 0
                    ? Task.FromException<ImmutableArray<FrameReceipt>>(new OperationCanceledException("a call below was given up"))
                    : Task.FromResult(((ImmutableArray<SessionFrame>)args[1]!).Select(_ => new FrameReceipt(true, false, null)).ToImmutableArray())
        );
        using var link = new WorkerChannelLink(
            new WorkerGrainClient(Recorder.Of<IGrainFactory>((_, _) => session), new(), new WorkerId("w")),
            "c",
            TimeProvider.System,
            RedactionRules.BuiltIn,
            NullLogger.Instance
        );

        await link.AcceptInboundFramesAsync([Started("m1")]);
        var refused = (AckFrame)await Next(link);
        (refused.MessageId, refused.Code).ShouldBe(("m1", "internal_error"));
        await link.AcceptInboundFramesAsync([Started("m1")]);
        var taken = (AckFrame)await Next(link);
        (taken.MessageId, taken.Code).ShouldBe(("m1", null));
    }

    private static StepStartedFrame Started(string message) =>
        new()
        {
            MessageId = message,
            SessionId = new(7),
            AssignmentId = new("asg-7-1"),
            StepNumber = 1,
        };

    private static async Task<AgentFrame> Next(WorkerChannelLink link)
    {
        using var bound = new CancellationTokenSource(Bound);
        while (await link.WaitForOutboundFrameAsync(bound.Token))
            if (link.TryDequeueOutbound(out var frame)) return frame;
        throw new InvalidOperationException("the link has ended");
    }
}
