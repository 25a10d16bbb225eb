namespace Cavra.Actors.Cli.Terminal;

/// <summary>Asks the user for values on a terminal. Prompts are written to standard error.</summary>
internal static class TerminalPrompt
{
    private const int MaxAttempts = 5;

    /// <summary>Returns whether a person is at the terminal. False if input or output is redirected, or if prompts are turned off.</summary>
    internal static bool IsAvailable(CliContext context) => context.IsTerminal && CanAskPlainly(context);

    /// <summary>Like <see cref="IsAvailable"/>, but also for a terminal without escape sequences.</summary>
    internal static bool CanAskPlainly(CliContext context) => context.CanPrompt
        && (context.IsTerminal || context.IsPlainTerminal)
        && (context.GetVariable("CAVRA_NO_PROMPT") ?? context.GetVariable("CI")) is null;

    /// <summary>Asks for a value, or fails with a usage error if no one can be asked.</summary>
    internal static Task<string> AskOrFailAsync(CliContext context, string label, string error, CancellationToken cancellationToken) =>
        IsAvailable(context) ? AskAsync(context, label, cancellationToken) : throw new CliFailureException(error, ExitCodes.Usage);

    /// <summary>Asks until the answer is valid.</summary>
    /// <param name="validate">Returns an error message for an invalid answer, or null. By default, only an empty answer is invalid.</param>
    internal static async Task<string> AskAsync(
        CliContext context, string label, CancellationToken cancellationToken, Func<string, string?>? validate = null)
    {
        validate ??= answer => answer.Length == 0 ? "A value is required. To cancel, press Ctrl-C." : null;
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            await context.Error.WriteAsync(TerminalTextEscaper.EscapeLine(label) + ": ");
            await context.Error.FlushAsync(cancellationToken);
            if (await ReadLineAsync(context, cancellationToken) is not { } line) break;
            if (validate(line.Trim()) is not { } problem) return line.Trim();
            await context.Error.WriteLineAsync(TerminalTextEscaper.EscapeLine(problem));
        }
        await context.Error.WriteLineAsync();
        throw new CliFailureException("no answer was given, so nothing was changed.", ExitCodes.Usage);
    }

    /// <summary>Asks a yes-or-no question. The default is no.</summary>
    internal static async Task<bool> ConfirmAsync(CliContext context, string question, CancellationToken cancellationToken) =>
        (await AskAsync(context, question + " [y/N]", cancellationToken, _ => null)).ToUpperInvariant() is "Y" or "YES";

    /// <summary>Asks until the answer is one of the choices or its beginning. Returns null after Ctrl-C or at the end of the input.</summary>
    internal static async Task<string?> ChooseAsync(CliContext context, string question, List<string> choices, CancellationToken cancellationToken)
    {
        while (true)
        {
            await context.Error.WriteAsync(question);
            await context.Error.FlushAsync(CancellationToken.None);
            if ((await ReadLineAsync(context, cancellationToken))?.Trim() is not { } answer)
                return null;
            if (answer.Length > 0 && choices.Find(choice => choice.StartsWith(answer, StringComparison.Ordinal)) is { } chosen)
                return chosen;
        }
    }

    // Reading from the console blocks and ignores cancellation, so read on another thread to let Ctrl-C end the prompt.
    private static async Task<string?> ReadLineAsync(CliContext context, CancellationToken cancellationToken)
    {
        try
        {
            return await Task.Run(context.In.ReadLine, cancellationToken).WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
