using System.Buffers;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Extracts the command that a program runs on another machine (<c>ssh</c>) or in a container (<c>docker exec</c>, <c>kubectl exec</c>).
/// </summary>
internal static class RemoteCommandParser
{
    // The OpenSSH client's short options that take a value, either in the same word or in the next one.
    private static readonly SearchValues<char> SshValueOptions = SearchValues.Create("BbcDEeFIiJLlmOoPpQRSWw");

    private static readonly string[] LocalCommandOptions = ["ProxyCommand", "LocalCommand", "KnownHostsCommand"];

    private static readonly HashSet<string> ExecValueOptions = new(StringComparer.Ordinal)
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
        "--index",
    };

    /// <summary>
    /// Returns the command that ssh passes to the remote shell: all words after the destination, joined. Returns null if there is none, in
    /// which case the remote shell reads standard input.
    /// </summary>
    /// <param name="runsLocalProgram">Whether an option starts a local program or names a configuration file that could.</param>
    public static ShellWord? ParseSshCommand(IReadOnlyList<ShellWord> arguments, out bool runsLocalProgram)
    {
        runsLocalProgram = false;
        var hasDestination = false;
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            // ssh also accepts options after the destination, up to the first word of the command.
            if (!word.Dynamic && word.Text.Length > 1 && word.Text[0] == '-')
            {
                runsLocalProgram |= OptionMayRunLocalProgram(arguments, ref i);
                continue;
            }

            if (hasDestination || word.Splits)
                return ShellWord.Join(arguments.Skip(i));
            hasDestination = true;
        }

        return null;
    }

    /// <summary>
    /// Returns the command run by <c>docker exec</c>, <c>podman exec</c>, <c>kubectl exec</c> or <c>oc exec</c>, or an empty list if there
    /// is none.
    /// </summary>
    public static IReadOnlyList<ShellWord> ParseContainerExecCommand(string program, IReadOnlyList<ShellWord> arguments)
    {
        var execIndex = arguments.TakeWhile(a => a.Text != "exec").Count();
        // Older kubectl versions also accept the command directly after the pod name, without `--`.
        if (program is "kubectl" or "oc" && arguments.Skip(execIndex).Any(a => a.Text == "--"))
            return [.. arguments.Skip(execIndex).SkipWhile(a => a.Text != "--").Skip(1)];
        var index = execIndex + 1;
        while (index < arguments.Count && arguments[index] is { Dynamic: false, Text: ['-', ..] option })
            index += TakesNextWord(option) ? 2 : 1;
        return [.. arguments.Skip(index + 1)];
    }

    /// <summary>An option with a value can also end a cluster of switches, as in <c>-itu postgres</c>.</summary>
    private static bool TakesNextWord(string option) => ExecValueOptions.Contains("-" + option[1..].TrimStart('i', 't', 'd', 'T'));

    private static bool OptionMayRunLocalProgram(IReadOnlyList<ShellWord> arguments, ref int index)
    {
        var text = arguments[index].Text;
        var letterIndex = text.AsSpan(1).IndexOfAny(SshValueOptions) + 1;
        if (letterIndex == 0)
            return false;
        var option = text[letterIndex];
        var value =
            letterIndex + 1 < text.Length ? new ShellWord(text[(letterIndex + 1)..])
            : ++index < arguments.Count ? arguments[index]
            : default;
        return option == 'F'
            || (
                option == 'o'
                && (value.Dynamic
                    || LocalCommandOptions.Any(name => value.Text?.TrimStart().StartsWith(name, StringComparison.OrdinalIgnoreCase) == true))
            );
    }
}
