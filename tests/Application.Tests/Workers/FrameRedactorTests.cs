using Cavra.Actors.Application.Workers;
using Cavra.Actors.Redaction;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Tests.Workers;

public sealed class FrameRedactorTests
{
    [Fact]
    public void RedactFrame_ManyFinishedHostSteps_KeepsMaskingALiveStream()
    {
        using var redactor = new FrameRedactor(RedactionRules.BuiltIn);
        redactor.RedactFrame(CreateOutput(1, "stdout", "password=first"));

        for (var step = 2; step < 300; step++)
        {
            redactor.RedactFrame(CreateOutput(step, "hosts", ""));
            redactor.RedactFrame(
                new StepResultFrame { SessionId = new(1), AssignmentId = default, StepNumber = step, Attempt = 1, Status = default });
        }

        redactor.RedactFrame(CreateOutput(1, "stdout", "second\n")).ShouldBeOfType<StepOutputFrame>().Data.ShouldNotContain("second");
    }

    [Theory]
    [InlineData("an ordinary line\n")]
    [InlineData("password=other")]
    public void RedactFrame_HundredsOfOpenStreams_KeepsMaskingSplitSecret(string otherOutput)
    {
        using var redactor = new FrameRedactor(RedactionRules.BuiltIn);
        redactor.RedactFrame(CreateOutput(1, "stdout", "password=first"));

        for (var step = 2; step < 600; step++) redactor.RedactFrame(CreateOutput(step, "stdout", otherOutput));

        redactor.RedactFrame(CreateOutput(1, "stdout", "second\n")).ShouldBeOfType<StepOutputFrame>().Data.ShouldNotContain("second");
    }

    private static StepOutputFrame CreateOutput(int step, string type, string data) =>
        new() { SessionId = new(1), AssignmentId = default, StepNumber = step, StreamSeq = 1, ChunkType = type, Data = data };
}
