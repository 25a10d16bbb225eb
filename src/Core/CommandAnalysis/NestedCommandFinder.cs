using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.CommandAnalysis.Kubernetes;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Finds commands that are passed to another command as separate arguments.</summary>
internal static class NestedCommandFinder
{
    /// <summary>Returns every command that the program would start from its arguments.</summary>
    public static IEnumerable<IReadOnlyList<ShellWord>> FindNestedCommands(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (program == "find")
            return ParseFindExecCommands(arguments);
        if (PodCommandParser.ParseCommand(program, arguments) is { Count: > 0 } podCommand)
            return [podCommand];
        var isContainer = program is "docker" or "podman" or "nerdctl" or "kubectl" or "oc";
        if (isContainer && RemoteCommandParser.ParseContainerExecCommand(program, arguments) is { Count: > 0 } inner)
            return [inner];
        if (WrapperCommandSyntax.FindByProgram(program) is { } wrapper && wrapper.FindInnerCommandIndex(arguments, out _) is var innerIndex and >= 0)
            return [[.. arguments.Skip(innerIndex)]];
        // An unknown program may also start others (`docker run`, `lxc exec`, `firejail`), so treat a shell in its arguments as a nested
        // command.
        for (var i = 0; i + 1 < arguments.Count; i++)
        {
            var name = GetProgramName(arguments[i].Text);
            if (arguments[i + 1].Text.StartsWith('-')
                && (isContainer ? InterpreterCatalog.FindByProgram(name) is not null : InterpreterCatalog.IsShell(name)))
                return [[.. arguments.Skip(i)]];
        }

        return [];
    }

    /// <summary>Returns the commands of <c>find -exec</c> and similar actions. A word that contains <c>{}</c> is marked as dynamic.</summary>
    public static IEnumerable<IReadOnlyList<ShellWord>> ParseFindExecCommands(IReadOnlyList<ShellWord> arguments)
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
    public static string GetProgramName(string path) => path[(path.LastIndexOf('/') + 1)..];
}
