using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Commands that stand in another command's arguments as words of their own.</summary>
internal static class InnerCommands
{
    /// <summary>Every command that the program would start from its words.</summary>
    public static IEnumerable<IReadOnlyList<ShellWord>> Of(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (program == "find")
            return OfFind(arguments);
        var isContainer = program is "docker" or "podman" or "nerdctl" or "kubectl" or "oc";
        if (isContainer && RemoteCommand.OfExec(program, arguments) is { Count: > 0 } inner)
            return [inner];
        if (Wrapper.Find(program) is { } wrapper && wrapper.InnerIndex(arguments, out _) is var at and >= 0)
            return [[.. arguments.Skip(at)]];
        // A program that nothing is known of may start others too (docker run, lxc exec, firejail): a shell among its words is taken for one.
        for (var i = 0; i + 1 < arguments.Count; i++)
        {
            var name = NameOf(arguments[i].Text);
            if (arguments[i + 1].Text.StartsWith('-') && (isContainer ? Interpreters.Find(name) is not null : Interpreters.IsShell(name)))
                return [[.. arguments.Skip(i)]];
        }

        return [];
    }

    /// <summary>The commands of <c>find -exec</c> and its like; the name that find puts in is known only when it runs.</summary>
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

    /// <summary>A program's name without folders.</summary>
    public static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];
}
