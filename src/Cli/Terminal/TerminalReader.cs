namespace Cavra.Actors.Cli.Terminal;

/// <summary>Standard input on a terminal. See <see cref="Keyboard"/> for what happens when it closes.</summary>
internal sealed class TerminalReader(TextReader console) : TextReader
{
    public override int Peek() => Keyboard.Read(console.Peek);

    public override int Read() => Keyboard.Read(console.Read);

    public override int Read(char[] buffer, int index, int count) => Keyboard.Read(() => console.Read(buffer, index, count));

    public override string? ReadLine() => Keyboard.Read(console.ReadLine);

    // Reading from the console blocks and ignores cancellation.
    public override ValueTask<string?> ReadLineAsync(CancellationToken cancellationToken) =>
        new(Task.Run(ReadLine, cancellationToken).WaitAsync(cancellationToken));
}
