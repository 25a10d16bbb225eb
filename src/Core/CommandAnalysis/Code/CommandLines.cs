namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>Parses the arguments of programs that join them into a shell command, each in a program-specific way.</summary>
internal static class CommandLines
{
    /// <summary>
    /// Parses ssh arguments. Everything after the destination is joined into one command for the remote shell. Without a command, the
    /// remote shell reads standard input.
    /// </summary>
    public static InterpreterArguments OfSsh(IReadOnlyList<ShellWord> arguments)
    {
        var text = RemoteCommand.OfSsh(arguments, out _);
        // A destination that starts with a dash would be parsed as an option, and some ssh options start local programs.
        var destination = arguments.Where((a, i) => i == 0 || arguments[i - 1].Text is not ['-', _]).Take(1);
        return new InterpreterArguments(text is { } code ? [new CodeText(code, CodeLanguage.Shell)] : [], [.. destination], ReadsInput: text is null);
    }

    /// <summary>Parses <c>flock FILE -c text</c>. Any other word after the file names a program rather than shell code.</summary>
    public static InterpreterArguments OfFlock(IReadOnlyList<ShellWord> arguments)
    {
        var file = 0;
        while (file < arguments.Count && arguments[file].Text.StartsWith('-'))
            file += arguments[file].Text is "-w" or "-E" or "--timeout" or "--wait" or "--conflict-exit-code" ? 2 : 1;
        var isText = file + 2 < arguments.Count && arguments[file + 1].Text is "-c" or "--command";
        return new InterpreterArguments(isText ? [new CodeText(arguments[file + 2], CodeLanguage.Shell)] : [], []);
    }

    /// <summary>Parses watch arguments, which are joined into a shell command unless <c>-x</c> executes them directly.</summary>
    public static InterpreterArguments OfWatch(IReadOnlyList<ShellWord> arguments)
    {
        var start = Wrapper.Find("watch")!.InnerIndex(arguments, out _);
        var joins = start >= 0
            && !arguments.Take(start)
            .Any(a => a.Text == "--exec" || (a.Text is ['-', not '-', ..] && a.Text.Contains('x', StringComparison.Ordinal)));
        return new InterpreterArguments(joins ? [new CodeText(ShellWord.Join(arguments.Skip(start)), CodeLanguage.Shell)] : [], []);
    }

    /// <summary>
    /// Parses GNU parallel arguments. The words before <c>:::</c> are joined into a shell command, and the words after it are quoted.
    /// </summary>
    public static InterpreterArguments OfParallel(IReadOnlyList<ShellWord> arguments)
    {
        var start = Wrapper.Find("parallel")!.InnerIndex(arguments, out _);
        var words = start < 0 ? [] : arguments.Skip(start).TakeWhile(a => !a.Text.StartsWith(":::", StringComparison.Ordinal)).ToList();
        return new InterpreterArguments(words.Count > 0 ? [new CodeText(ShellWord.Join(words), CodeLanguage.Shell)] : [], []);
    }
}
