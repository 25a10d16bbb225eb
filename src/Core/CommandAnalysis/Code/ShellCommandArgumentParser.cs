namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>Parses the arguments of programs that join them into a shell command, each in a program-specific way.</summary>
internal static class ShellCommandArgumentParser
{
    /// <summary>
    /// Parses ssh arguments. Everything after the destination is joined into one command for the remote shell. Without a command, the
    /// remote shell reads standard input.
    /// </summary>
    public static InterpreterArguments ParseSshArguments(IReadOnlyList<ShellWord> arguments)
    {
        var text = RemoteCommandParser.ParseSshCommand(arguments, out _);
        // A destination that starts with a dash would be parsed as an option, and some ssh options start local programs.
        var destination = arguments.Where((a, i) => i == 0 || arguments[i - 1].Text is not ['-', _]).Take(1);
        return new InterpreterArguments(text is { } code
            ? [new CodeArgument(code, CodeLanguage.Shell)]
            : [], [.. destination], ReadsCodeFromStdin: text is null);
    }

    /// <summary>Parses <c>flock FILE -c text</c>. Any other word after the file names a program rather than shell code.</summary>
    public static InterpreterArguments ParseFlockArguments(IReadOnlyList<ShellWord> arguments)
    {
        var fileIndex = 0;
        while (fileIndex < arguments.Count && arguments[fileIndex].Text.StartsWith('-'))
            fileIndex += arguments[fileIndex].Text is "-w" or "-E" or "--timeout" or "--wait" or "--conflict-exit-code" ? 2 : 1;
        var hasShellCommand = fileIndex + 2 < arguments.Count && arguments[fileIndex + 1].Text is "-c" or "--command";
        return new InterpreterArguments(hasShellCommand ? [new CodeArgument(arguments[fileIndex + 2], CodeLanguage.Shell)] : [], []);
    }

    /// <summary>Parses watch arguments, which are joined into a shell command unless <c>-x</c> executes them directly.</summary>
    public static InterpreterArguments ParseWatchArguments(IReadOnlyList<ShellWord> arguments)
    {
        var start = WrapperCommandSyntax.FindByProgram("watch")!.FindInnerCommandIndex(arguments, out _);
        var usesShell = start >= 0
            && !arguments.Take(start)
            .Any(a => a.Text == "--exec" || (a.Text is ['-', not '-', ..] && a.Text.Contains('x', StringComparison.Ordinal)));
        return new InterpreterArguments(usesShell ? [new CodeArgument(ShellWord.Join(arguments.Skip(start)), CodeLanguage.Shell)] : [], []);
    }

    /// <summary>
    /// Parses GNU parallel arguments. The words before <c>:::</c> are joined into a shell command, and the words after it are quoted.
    /// </summary>
    public static InterpreterArguments ParseParallelArguments(IReadOnlyList<ShellWord> arguments)
    {
        var start = WrapperCommandSyntax.FindByProgram("parallel")!.FindInnerCommandIndex(arguments, out _);
        var words = start < 0 ? [] : arguments.Skip(start).TakeWhile(a => !a.Text.StartsWith(":::", StringComparison.Ordinal)).ToList();
        return new InterpreterArguments(words.Count > 0 ? [new CodeArgument(ShellWord.Join(words), CodeLanguage.Shell)] : [], []);
    }
}
