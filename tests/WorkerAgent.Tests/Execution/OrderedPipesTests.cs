using System.IO.Pipes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Stderr output that was written after stdout output must also be delivered after it.</summary>
public sealed class OrderedPipesTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Error_WrittenAfterOutput_ComesAfterIt_ThoughItIsReadFirst()
    {
        var (output, error) = (FileDescriptorHelper.CreatePipe(), FileDescriptorHelper.CreatePipe());
        FileDescriptorHelper.WriteAllBytes(output.Write, "printed"u8);
        FileDescriptorHelper.WriteAllBytes(error.Write, "failed"u8);
        var (first, second) = OutputPipeSequencer.WrapStreams(Reader(output.Read), Reader(error.Read));

        var failed = Read(second);
        failed.IsCompleted.ShouldBeFalse();
        (await Read(first)).ShouldBe("printed");
        failed.IsCompleted.ShouldBeFalse("what was printed has not been taken");
        output.Write.Dispose();
        (await Read(first)).ShouldBeEmpty();

        (await failed).ShouldBe("failed");
        error.Write.Dispose();
        (await Read(second)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Error_WithoutOutput_WaitsForNothing()
    {
        var (output, error) = (FileDescriptorHelper.CreatePipe(), FileDescriptorHelper.CreatePipe());
        var (first, second) = OutputPipeSequencer.WrapStreams(Reader(output.Read), Reader(error.Read));
        var printed = Read(first);

        FileDescriptorHelper.WriteAllBytes(error.Write, "failed"u8);

        (await Read(second)).ShouldBe("failed");
        FileDescriptorHelper.WriteAllBytes(output.Write, "printed"u8);
        (await printed).ShouldBe("printed");
        output.Write.Dispose();
        error.Write.Dispose();
    }

    private static AnonymousPipeClientStream Reader(Microsoft.Win32.SafeHandles.SafeFileHandle read) =>
        new(PipeDirection.In, FileDescriptorHelper.ToPipeHandle(read));

    private static async Task<string> Read(Stream stream)
    {
        var buffer = new byte[64];
        return Encoding.UTF8.GetString(buffer, 0, await stream.ReadAsync(buffer).AsTask().WaitAsync(Limit));
    }
}
