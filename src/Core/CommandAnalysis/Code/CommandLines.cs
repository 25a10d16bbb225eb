namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>Programs that make one shell text of their words, each by rules of its own.</summary>
internal static class CommandLines
{
    /// <summary>All words behind the destination are one text for the other machine's shell; without any, that shell reads the input.</summary>
    public static InterpreterArguments OfSsh(IReadOnlyList<ShellWord> arguments)
    {
        var text = RemoteCommand.OfSsh(arguments, out _);
        // What stands where the destination does would be an option with a dash in front, and options of ssh start programs here.
        var destination = arguments.Where((a, i) => i == 0 || arguments[i - 1].Text is not ['-', _]).Take(1);
        return new InterpreterArguments(text is { } code ? [new CodeText(code, CodeLanguage.Shell)] : [], [.. destination], ReadsInput: text is null);
    }

    /// <summary><c>flock FILE -c text</c>; any other word behind the file is a program.</summary>
    public static InterpreterArguments OfFlock(IReadOnlyList<ShellWord> arguments)
    {
        var file = 0;
        while (file < arguments.Count && arguments[file].Text.StartsWith('-'))
            file += arguments[file].Text is "-w" or "-E" or "--timeout" or "--wait" or "--conflict-exit-code" ? 2 : 1;
        var isText = file + 2 < arguments.Count && arguments[file + 1].Text is "-c" or "--command";
        return new InterpreterArguments(isText ? [new CodeText(arguments[file + 2], CodeLanguage.Shell)] : [], []);
    }

    /// <summary>watch joins its words for a shell, unless <c>-x</c> says to start them as they are.</summary>
    public static InterpreterArguments OfWatch(IReadOnlyList<ShellWord> arguments)
    {
        var start = Wrapper.Find("watch")!.InnerIndex(arguments, out _);
        var joins = start >= 0
            && !arguments.Take(start)
            .Any(a => a.Text == "--exec" || (a.Text is ['-', not '-', ..] && a.Text.Contains('x', StringComparison.Ordinal)));
        return new InterpreterArguments(joins ? [new CodeText(ShellWord.Join(arguments.Skip(start)), CodeLanguage.Shell)] : [], []);
    }

    /// <summary>GNU parallel joins the words up to <c>:::</c> for a shell and quotes those behind it.</summary>
    public static InterpreterArguments OfParallel(IReadOnlyList<ShellWord> arguments)
    {
        var start = Wrapper.Find("parallel")!.InnerIndex(arguments, out _);
        var words = start < 0 ? [] : arguments.Skip(start).TakeWhile(a => !a.Text.StartsWith(":::", StringComparison.Ordinal)).ToList();
        return new InterpreterArguments(words.Count > 0 ? [new CodeText(ShellWord.Join(words), CodeLanguage.Shell)] : [], []);
    }
}
