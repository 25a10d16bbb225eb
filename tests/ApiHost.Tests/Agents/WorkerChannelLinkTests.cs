using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.ApiHost.Tests.Agents;

public sealed class WorkerChannelLinkTests
{
    private static readonly TimeSpan ReceiveTimeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task AcceptInboundFrames_ReportCanceled_AcksErrorAndAcceptsRetry()
    {
        var cancellationsLeft = 1;
        var session = InterfaceStandIn.CreateProxy<IExecutionSession>(
            (_, args) =>
                cancellationsLeft-- > 0
                    ? Task.FromException<ImmutableArray<FrameReceipt>>(new OperationCanceledException("a call below was given up"))
                    : Task.FromResult(((ImmutableArray<SessionFrame>)args[1]!).Select(_ => new FrameReceipt(true, false, null)).ToImmutableArray())
        );
        using var link = new WorkerChannelLink(
            new WorkerGrainClient(InterfaceStandIn.CreateProxy<IGrainFactory>((_, _) => session), new(), new WorkerId("w")),
            "c",
            TimeProvider.System,
            RedactionRules.BuiltIn,
            NullLogger.Instance
        );

        await link.AcceptInboundFramesAsync([CreateStepStartedFrame("m1")]);
        var refused = (AckFrame)await ReadNextOutboundFrameAsync(link);
        (refused.MessageId, refused.Code).ShouldBe(("m1", "internal_error"));
        await link.AcceptInboundFramesAsync([CreateStepStartedFrame("m1")]);
        var accepted = (AckFrame)await ReadNextOutboundFrameAsync(link);
        (accepted.MessageId, accepted.Code).ShouldBe(("m1", null));
    }

    [Theory]
    [InlineData("control frame")]
    [InlineData("close")]
    [InlineData("full")]
    public async Task AcceptInboundFrames_StepOnManyHosts_BatchesProgressUntilItCannotWait(string trigger)
    {
        var batches = System.Threading.Channels.Channel.CreateUnbounded<int>();
        var session = InterfaceStandIn.CreateProxy<IExecutionSession>((_, args) =>
        {
            var frames = (ImmutableArray<SessionFrame>)args[1]!;
            batches.Writer.TryWrite(frames.Length);
            return Task.FromResult(frames.Select(_ => new FrameReceipt(true, false, null)).ToImmutableArray());
        });
        var client = new WorkerGrainClient(InterfaceStandIn.CreateProxy<IGrainFactory>((_, _) => session), new(), new WorkerId("w"));
        using var link = new WorkerChannelLink(client, "c", TimeProvider.System, RedactionRules.BuiltIn, NullLogger.Instance)
        {
            HostBatchDelay = Timeout.InfiniteTimeSpan,
        };
        Task<int> ReadBatchSizeAsync() => batches.Reader.ReadAsync().AsTask().WaitAsync(ReceiveTimeout);
        for (var sequence = 1; sequence <= 32; sequence++)
        {
            await link.AcceptInboundFramesAsync([CreateHostProgressFrame(sequence)]);
            (await ReadBatchSizeAsync()).ShouldBe(1);
        }

        var delayed = trigger == "full" ? 64 : 10;
        for (var sequence = 33; sequence < 33 + delayed; sequence++)
            await link.AcceptInboundFramesAsync([CreateHostProgressFrame(sequence)]);
        if (trigger == "close")
            await link.Close("test");
        else if (trigger == "control frame")
            await link.AcceptInboundFramesAsync([CreateStepStartedFrame("m1")]);

        (await ReadBatchSizeAsync()).ShouldBe(trigger == "control frame" ? delayed + 1 : delayed);
    }

    [Theory]
    [InlineData("result", 4)]
    [InlineData("long output", 4)]
    [InlineData("close", 3)]
    public async Task AcceptInboundFrames_ShortRead_ReportsProgressAndEndOfLeaseTogether(string trigger, int count)
    {
        var reported = new TaskCompletionSource<ImmutableArray<SessionFrame>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var session = InterfaceStandIn.CreateProxy<IExecutionSession>((_, args) =>
        {
            var frames = (ImmutableArray<SessionFrame>)args[1]!;
            reported.TrySetResult(frames);
            return Task.FromResult(frames.Select(_ => new FrameReceipt(true, false, null)).ToImmutableArray());
        });
        var client = new WorkerGrainClient(InterfaceStandIn.CreateProxy<IGrainFactory>((_, _) => session), new(), new WorkerId("w"));
        using var link = new WorkerChannelLink(client, "c", TimeProvider.System, RedactionRules.BuiltIn, NullLogger.Instance)
        {
            ReadResultTimeout = Timeout.InfiniteTimeSpan,
        };
        var revoked = new LeaseFrame
        {
            SessionId = new(7),
            AssignmentId = new("asg-7-1"),
            StepNumber = 1,
            Attempt = 1,
            IsRollback = false,
            LeaseId = "lease",
            CredentialId = "cred-a",
            TtlS = 60,
            Revoked = true,
        };
        var result = new StepResultFrame
        {
            SessionId = new(7),
            AssignmentId = new("asg-7-1"),
            StepNumber = 1,
            Attempt = 1,
            Status = StepOutcome.Succeeded,
        };

        link.BeginRead(new(7));
        await link.AcceptInboundFramesAsync([CreateStepStartedFrame("m1")]);
        await link.AcceptInboundFramesAsync([CreateHostProgressFrame(1)]);
        link.TryAddToRead(revoked).ShouldBeTrue();
        if (trigger == "close") await link.Close("test");
        else await link.AcceptInboundFramesAsync([trigger == "result" ? result : CreateHostProgressFrame(9)]);

        var batch = await reported.Task.WaitAsync(ReceiveTimeout);
        batch.Length.ShouldBe(count);
        batch[2].ShouldBe(revoked);
        link.TryAddToRead(revoked).ShouldBeFalse();
    }

    private static StepOutputFrame CreateHostProgressFrame(int sequence) => new()
    {
        SessionId = new(7),
        AssignmentId = new("asg-7-1"),
        StepNumber = 1,
        StreamSeq = sequence,
        ChunkType = "hosts",
        Data = "",
        Hosts = [new HostProgress { Host = $"web-{sequence}", State = StepState.Running }],
    };

    private static StepStartedFrame CreateStepStartedFrame(string messageId) =>
        new()
        {
            MessageId = messageId,
            SessionId = new(7),
            AssignmentId = new("asg-7-1"),
            StepNumber = 1,
        };

    private static async Task<AgentFrame> ReadNextOutboundFrameAsync(WorkerChannelLink link)
    {
        using var timeout = new CancellationTokenSource(ReceiveTimeout);
        while (await link.WaitForOutboundFrameAsync(timeout.Token))
            if (link.TryDequeueOutbound(out var frame)) return frame;
        throw new InvalidOperationException("the link has ended");
    }
}
