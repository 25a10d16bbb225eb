using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Rollouts;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// Creates a runbook draft from a list of Ansible ad hoc commands, one per line, such as
/// <c>ansible web -m service -a "name=nginx state=restarted"</c>.
/// </summary>
internal static class AdHocCommands
{
    // Options that affect only Ansible's output and can be ignored.
    private static readonly HashSet<string> Printing = new(StringComparer.Ordinal)
    {
        "-o",
        "--one-line",
        "-v",
        "-vv",
        "-vvv",
        "-vvvv",
        "-D",
        "--diff",
    };

    /// <summary>Returns whether the first line that is not blank or a comment is an <c>ansible</c> command.</summary>
    internal static bool IsOne(string text) => Lines(text).FirstOrDefault() is { Text: { } first } && AnsibleWords.Split(first) is ["ansible", ..];

    internal static RunbookDraft Read(string text, string file)
    {
        var draft = new RunbookDraft(
            $"Imported from the Ansible commands in {Path.GetFileName(file)}.", Path.GetFileName(file), Path.GetFileNameWithoutExtension(file));
        var variables = new AnsibleVariables(draft);
        foreach (var (line, command) in Lines(text))
        {
            if (AnsibleWords.Split(command) is ["ansible", .. var words]) Add(words, line, command, variables, draft);
            else draft.MissStep(line, command, $"'{command}'",
                "only lines that start with 'ansible' are imported, so add this command as a step manually");
        }

        return draft;
    }

    private static void Add(IReadOnlyList<string> words, int line, string command, AnsibleVariables variables, RunbookDraft draft)
    {
        if (Options(words, out var patterns) is not { } options || patterns.Count != 1)
        {
            draft.MissStep(line, command, $"'{command}': unsupported option", "add the command as a step manually");
            return;
        }

        foreach (
            var (option, instead) in new[]
            {
                ("-i", "import the inventory with 'cavra host import'"),
                ("-u", "use 'cavra host add --user' to set the SSH user in the inventory"),
            }
        )
        {
            if (options.TryGetValue(option, out var value)) draft.Miss(line, $"{option} {value}", instead);
        }

        var pattern = options.TryGetValue("-l", out var limit) ? $"{patterns[0]}:&{limit}" : patterns[0];
        var hosts = AnsibleHosts.Read(pattern, line, variables, draft);
        var account = options.ContainsKey("-b") ? options.GetValueOrDefault("--become-user") ?? "root" : null;
        var atOnce = options.TryGetValue("-f", out var forks) && Share.TryParse(forks, out _) ? new DraftRollout(forks) : null;
        var scope = new PlayScope(hosts, AnsiblePlaybook.GoingOn(hosts, atOnce), account);
        var module = options.GetValueOrDefault("-m") ?? "command";
        var arguments = options.GetValueOrDefault("-a") ?? "";
        var name = $"{(module is "command" or "shell" ? "" : module + " ")}{arguments}".Trim();
        new AnsibleTasks(variables, draft).Add(
            name,
            new RawField(line, module, new RawScalar(line, arguments)),
            null,
            new RawMap(line, []),
            scope
        );
    }

    /// <summary>Parses the options, keyed by their short names. Returns null if an unknown option could change what runs.</summary>
    private static Dictionary<string, string>? Options(IReadOnlyList<string> words, out List<string> patterns)
    {
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        patterns = [];
        for (var i = 0; i < words.Count; i++)
        {
            var word = words[i];
            if (!word.StartsWith('-'))
            {
                patterns.Add(word);
                continue;
            }

            if (Printing.Contains(word)) continue;
            var (name, value) = word.StartsWith("--", StringComparison.Ordinal) && word.IndexOf('=', StringComparison.Ordinal) is > 0 and var sign
                ? (word[..sign], word[(sign + 1)..]) : (word, null);
            if (Short(name) is not { } known) return null;
            if (known != "-b" && value is null && ++i >= words.Count) return null;
            options[known] = known == "-b" ? "" : value ?? words[i];
        }

        return options;
    }

    private static string? Short(string name) => name switch
    {
        "-m" or "--module-name" => "-m",
        "-a" or "--args" => "-a",
        "-b" or "--become" => "-b",
        "-i" or "--inventory" or "--inventory-file" => "-i",
        "-u" or "--user" => "-u",
        "-f" or "--forks" => "-f",
        "-l" or "--limit" => "-l",
        "--become-user" => name,
        _ => null,
    };

    /// <summary>Returns the command lines without comments and shell prompts. A trailing backslash joins a line with the next one.</summary>
    private static IEnumerable<(int Line, string Text)> Lines(string text)
    {
        var lines = text.Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            var (start, line) = (i, lines[i].Trim());
            while (line.EndsWith('\\') && i + 1 < lines.Length) line = line[..^1] + lines[++i].Trim();
            if (line.StartsWith("$ ", StringComparison.Ordinal)) line = line[2..].Trim();
            if (line.Length > 0 && line[0] != '#') yield return (start + 1, line);
        }
    }
}
