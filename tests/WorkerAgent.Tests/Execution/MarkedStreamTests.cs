using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class MarkedStreamTests
{
    private const string Sent = "Welcome to web-1\nbegin-1\nout en end-0 put\nend-1 7\n";

    /// <summary>Only the command's own output must pass through, regardless of where the network splits the data.</summary>
    [Fact]
    public async Task Output_CutAtEveryPlace_IsTheCommandsOwn()
    {
        for (var cut = 1; cut < Sent.Length; cut++)
        {
            await using var marked = new RemoteOutputStream(new Pieces(Sent, cut), new CommandOutputMarkers("begin-1\n", "end-1 "));
            using var read = new StreamReader(marked);

            (await read.ReadToEndAsync()).ShouldBe("out en end-0 put\n", $"cut at {cut}");
            (marked.HasStarted, marked.ExitCode, marked.Preamble).ShouldBe((true, 7, "Welcome to web-1\n"));
        }
    }

    [Fact]
    public async Task Connection_ThatNeverReachedTheShell_KeepsWhatTheClientSaid()
    {
        await using var marked = new RemoteOutputStream(
            new Pieces("ssh: connect to host: Connection refused\n", 4096),
            new CommandOutputMarkers("begin-1\n", "end-1 ")
        );
        using var read = new StreamReader(marked);

        (await read.ReadToEndAsync()).ShouldBeEmpty();
        (marked.HasStarted, marked.ExitCode).ShouldBe((false, null));
        marked.Preamble.ShouldStartWith("ssh: connect");
    }

    [Fact]
    public async Task Connection_ThatBroke_GivesAllOutputAndNoCode()
    {
        await using var marked = new RemoteOutputStream(new Pieces("begin-1\nhalf en", 3), new CommandOutputMarkers("begin-1\n", "end-1 "));
        using var read = new StreamReader(marked);

        (await read.ReadToEndAsync()).ShouldBe("half en");
        marked.ExitCode.ShouldBeNull();
        await marked.ExitReceived;
    }

    /// <summary>A stream that returns at most <paramref name="size"/> bytes per read.</summary>
    private sealed class Pieces(string text, int size) : MemoryStream(Encoding.ASCII.GetBytes(text))
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(size, buffer.Length)], cancellationToken);
    }
}
