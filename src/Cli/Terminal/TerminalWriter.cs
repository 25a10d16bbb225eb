namespace Cavra.Actors.Cli.Terminal;

/// <summary>
/// Output to a terminal. Once that has closed, the command is canceled as by SIGHUP, and its last messages are dropped, so that they cannot
/// interrupt its shutdown.
/// </summary>
internal sealed class TerminalWriter(TextWriter console) : TextWriter
{
    public override Encoding Encoding => console.Encoding;

    public override void Write(char value) => Write(new ReadOnlySpan<char>(in value));

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(string? value) => Write(value.AsSpan());

    public override void WriteLine(string? value) => Write(value + NewLine);

    public override void Write(ReadOnlySpan<char> buffer)
    {
        try
        {
            console.Write(buffer);
        }
        catch (IOException)
        {
            ShutdownSignalHandler.Terminate();
        }
    }
}
