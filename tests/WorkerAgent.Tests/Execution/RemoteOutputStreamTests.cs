using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.WorkerAgent.Hosts.Commands;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class RemoteOutputStreamTests
{
    private const string RawOutput = "Welcome to web-1\nbegin-1\nout en end-0 put\nend-1 7\n";

    /// <summary>Only the command's own output must pass through, regardless of where the network splits the data.</summary>
    [Fact]
    public async Task Read_AnyChunkSize_ReturnsOnlyCommandOutput()
    {
        for (var chunkSize = 1; chunkSize < RawOutput.Length; chunkSize++)
        {
            await using var stream = new RemoteOutputStream(new ChunkedTextStream(RawOutput, chunkSize), new CommandOutputMarkers("begin-1\n", "end-1 "));
            using var reader = new StreamReader(stream);

            (await reader.ReadToEndAsync()).ShouldBe("out en end-0 put\n", $"cut at {chunkSize}");
            (stream.HasStarted, stream.ExitCode, stream.Preamble).ShouldBe((true, 7, "Welcome to web-1\n"));
        }
    }

    [Fact]
    public async Task Read_NoStartMarker_RetainsClientMessageAsPreamble()
    {
        await using var stream = new RemoteOutputStream(
            new ChunkedTextStream("ssh: connect to host: Connection refused\n", 4096),
            new CommandOutputMarkers("begin-1\n", "end-1 ")
        );
        using var reader = new StreamReader(stream);

        (await reader.ReadToEndAsync()).ShouldBeEmpty();
        (stream.HasStarted, stream.ExitCode).ShouldBe((false, null));
        stream.Preamble.ShouldStartWith("ssh: connect");
    }

    [Fact]
    public async Task Read_ConnectionLost_ReturnsOutputWithoutExitCode()
    {
        await using var stream = new RemoteOutputStream(new ChunkedTextStream("begin-1\nhalf en", 3), new CommandOutputMarkers("begin-1\n", "end-1 "));
        using var reader = new StreamReader(stream);

        (await reader.ReadToEndAsync()).ShouldBe("half en");
        stream.ExitCode.ShouldBeNull();
        await stream.ExitReceived;
    }

    /// <summary>A stream that returns at most <paramref name="chunkSize"/> bytes per read.</summary>
    private sealed class ChunkedTextStream(string text, int chunkSize) : MemoryStream(Encoding.ASCII.GetBytes(text))
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(chunkSize, buffer.Length)], cancellationToken);
    }
}
