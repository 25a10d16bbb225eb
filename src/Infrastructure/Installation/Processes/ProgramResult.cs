namespace Cavra.Actors.Installation.Processes;

public enum ProgramOutcome
{
    /// <summary>The program exited normally, with any exit code.</summary>
    Exited,
    NotStarted,
    TimedOut,
    OutputTooLarge,
}

/// <summary>A program's result. Unless it exited normally, there is no output and the exit code is not 0.</summary>
public sealed class ProgramResult(ProgramOutcome outcome, int exitCode, byte[] output, string error)
{
    public ProgramOutcome Outcome => outcome;

    public int ExitCode => exitCode;

    public bool IsSuccess => exitCode == 0;

    /// <summary>Standard output, exactly as the program wrote it.</summary>
    public byte[] OutputBytes => output;

    /// <summary>Standard output as trimmed text.</summary>
    public string Output => field ??= Encoding.UTF8.GetString(output).Trim();

    /// <summary>Standard error as trimmed text, or the reason why the program did not exit normally.</summary>
    public string Error => error;

    // The exit codes are those of a shell, of `timeout`, and of a program that received SIGKILL.
    internal static ProgramResult ForStartFailure(string reason) => new(ProgramOutcome.NotStarted, 127, [], reason);

    internal static ProgramResult ForTimeout() => new(ProgramOutcome.TimedOut, 124, [], "it did not finish in time");

    internal static ProgramResult ForOutputLimit(int maxBytes) => new(ProgramOutcome.OutputTooLarge, 137, [], $"it wrote more than {maxBytes} bytes");

    public void Deconstruct(out int code, out string outputText, out string errorText)
    {
        code = ExitCode;
        outputText = Output;
        errorText = Error;
    }
}
