using System.IO.Pipes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Stderr output that was written after stdout output must also be delivered after it.</summary>
public sealed class OutputPipeSequencerTests
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task ReadStderr_EarlierStdoutPending_WaitsForStdout()
    {
        var (output, error) = (FileDescriptorHelper.CreatePipe(), FileDescriptorHelper.CreatePipe());
        FileDescriptorHelper.WriteAllBytes(output.Write, "printed"u8);
        FileDescriptorHelper.WriteAllBytes(error.Write, "failed"u8);
        var (stdout, stderr) = OutputPipeSequencer.WrapStreams(CreateReadStream(output.Read), CreateReadStream(error.Read));

        var stderrRead = ReadTextAsync(stderr);
        stderrRead.IsCompleted.ShouldBeFalse();
        (await ReadTextAsync(stdout)).ShouldBe("printed");
        stderrRead.IsCompleted.ShouldBeFalse("what was printed has not been taken");
        output.Write.Dispose();
        (await ReadTextAsync(stdout)).ShouldBeEmpty();

        (await stderrRead).ShouldBe("failed");
        error.Write.Dispose();
        (await ReadTextAsync(stderr)).ShouldBeEmpty();
    }

    [Fact]
    public async Task ReadStderr_NoStdoutPending_ReturnsImmediately()
    {
        var (output, error) = (FileDescriptorHelper.CreatePipe(), FileDescriptorHelper.CreatePipe());
        var (stdout, stderr) = OutputPipeSequencer.WrapStreams(CreateReadStream(output.Read), CreateReadStream(error.Read));
        var stdoutRead = ReadTextAsync(stdout);

        FileDescriptorHelper.WriteAllBytes(error.Write, "failed"u8);

        (await ReadTextAsync(stderr)).ShouldBe("failed");
        FileDescriptorHelper.WriteAllBytes(output.Write, "printed"u8);
        (await stdoutRead).ShouldBe("printed");
        output.Write.Dispose();
        error.Write.Dispose();
    }

    private static AnonymousPipeClientStream CreateReadStream(Microsoft.Win32.SafeHandles.SafeFileHandle readHandle) =>
        new(PipeDirection.In, FileDescriptorHelper.ToPipeHandle(readHandle));

    private static async Task<string> ReadTextAsync(Stream stream)
    {
        var buffer = new byte[64];
        return Encoding.UTF8.GetString(buffer, 0, await stream.ReadAsync(buffer).AsTask().WaitAsync(ReadTimeout));
    }
}
