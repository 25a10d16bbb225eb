using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Finds commands that are passed to another command as separate arguments.</summary>
internal static class InnerCommands
{
    /// <summary>Returns every command that the program would start from its arguments.</summary>
    public static IEnumerable<IReadOnlyList<ShellWord>> Of(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (program == "find")
            return OfFind(arguments);
        var isContainer = program is "docker" or "podman" or "nerdctl" or "kubectl" or "oc";
        if (isContainer && RemoteCommand.OfExec(program, arguments) is { Count: > 0 } inner)
            return [inner];
        if (Wrapper.Find(program) is { } wrapper && wrapper.InnerIndex(arguments, out _) is var at and >= 0)
            return [[.. arguments.Skip(at)]];
        // An unknown program may also start others (`docker run`, `lxc exec`, `firejail`), so treat a shell in its arguments as a nested
        // command.
        for (var i = 0; i + 1 < arguments.Count; i++)
        {
            var name = NameOf(arguments[i].Text);
            if (arguments[i + 1].Text.StartsWith('-') && (isContainer ? Interpreters.Find(name) is not null : Interpreters.IsShell(name)))
                return [[.. arguments.Skip(i)]];
        }

        return [];
    }

    /// <summary>Returns the commands of <c>find -exec</c> and similar actions. A word that contains <c>{}</c> is marked as dynamic.</summary>
    public static IEnumerable<IReadOnlyList<ShellWord>> OfFind(IReadOnlyList<ShellWord> arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            if (arguments[i].Text is not ("-exec" or "-execdir" or "-ok" or "-okdir"))
                continue;
            List<ShellWord> words = [];
            for (i++; i < arguments.Count && arguments[i].Text is not (";" or "+"); i++)
                words.Add(arguments[i].Text.Contains("{}", StringComparison.Ordinal) ? arguments[i] with { Dynamic = true } : arguments[i]);
            yield return words;
        }
    }

    /// <summary>Returns a program's name without its directory.</summary>
    public static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];
}
