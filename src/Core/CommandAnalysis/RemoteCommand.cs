using System.Buffers;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>What a program starts elsewhere: on another machine (<c>ssh</c>) or in a container (<c>docker exec</c>, <c>kubectl exec</c>).</summary>
internal static class RemoteCommand
{
    // Letters of OpenSSH's client that take a value, in the same word or the next one.
    private static readonly SearchValues<char> SshValues = SearchValues.Create("BbcDEeFIiJLlmOoPpQRSWw");

    private static readonly string[] LocalPrograms = ["ProxyCommand", "LocalCommand", "KnownHostsCommand"];

    private static readonly HashSet<string> ExecValues = new(StringComparer.Ordinal)
    {
        "-c",
        "--container",
        "-n",
        "--namespace",
        "--pod-running-timeout",
        "-e",
        "--env",
        "--env-file",
        "-u",
        "--user",
        "-w",
        "--workdir",
        "--detach-keys",
    };

    /// <summary>
    /// The text that ssh hands to the other machine's shell: all words behind the destination, joined. Null without any: then that shell reads its
    /// input.
    /// </summary>
    /// <param name="local">Whether an option starts a program here, or names a file that may.</param>
    public static ShellWord? OfSsh(IReadOnlyList<ShellWord> arguments, out bool local)
    {
        local = false;
        var hasDestination = false;
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            // ssh takes options behind the destination too, up to the first word of the command.
            if (!word.Dynamic && word.Text.Length > 1 && word.Text[0] == '-')
            {
                local |= StartsHere(arguments, ref i);
                continue;
            }

            if (hasDestination || word.Splits)
                return ShellWord.Join(arguments.Skip(i));
            hasDestination = true;
        }

        return null;
    }

    /// <summary>The command of <c>docker|podman exec</c> and <c>kubectl|oc exec ... --</c>; empty without one.</summary>
    public static IReadOnlyList<ShellWord> OfExec(string program, IReadOnlyList<ShellWord> arguments)
    {
        var exec = arguments.TakeWhile(a => a.Text != "exec").Count();
        // Older ones also take the command right behind the pod.
        if (program is "kubectl" or "oc" && arguments.Skip(exec).Any(a => a.Text == "--"))
            return [.. arguments.Skip(exec).SkipWhile(a => a.Text != "--").Skip(1)];
        var at = exec + 1;
        while (at < arguments.Count && arguments[at] is { Dynamic: false, Text: ['-', ..] option })
            at += ExecValues.Contains(option) ? 2 : 1;
        return [.. arguments.Skip(at + 1)];
    }

    private static bool StartsHere(IReadOnlyList<ShellWord> arguments, ref int at)
    {
        var text = arguments[at].Text;
        var letter = text.AsSpan(1).IndexOfAny(SshValues) + 1;
        if (letter == 0)
            return false;
        var option = text[letter];
        var value =
            letter + 1 < text.Length ? new ShellWord(text[(letter + 1)..])
            : ++at < arguments.Count ? arguments[at]
            : default;
        return option == 'F'
            || (
                option == 'o'
                && (value.Dynamic || LocalPrograms.Any(name => value.Text?.TrimStart().StartsWith(name, StringComparison.OrdinalIgnoreCase) == true))
            );
    }
}
