using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// Creates a runbook draft from a list of Ansible ad hoc commands, one per line, such as
/// <c>ansible web -m service -a "name=nginx state=restarted"</c>.
/// </summary>
internal static class AnsibleAdHocImporter
{
    // Options that affect only Ansible's output and can be ignored.
    private static readonly HashSet<string> OutputOptions = new(StringComparer.Ordinal)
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
    internal static bool IsAdHocCommandList(string text) =>
        ReadCommandLines(text).FirstOrDefault() is { Text: { } first } && AnsibleCommandTokenizer.Tokenize(first) is ["ansible", ..];

    internal static RunbookDraft Import(string text, string file)
    {
        var draft = new RunbookDraft(
            $"Imported from the Ansible commands in {Path.GetFileName(file)}.", Path.GetFileName(file), Path.GetFileNameWithoutExtension(file));
        var variables = new AnsibleVariableResolver(draft);
        foreach (var (line, command) in ReadCommandLines(text))
        {
            if (AnsibleCommandTokenizer.Tokenize(command) is ["ansible", .. var words]) AddCommandAsStep(words, line, command, variables, draft);
            else draft.AddPlaceholderStep(line, command, $"'{command}'",
                "only lines that start with 'ansible' are imported, so add this command as a step manually");
        }

        return draft;
    }

    private static void AddCommandAsStep(IReadOnlyList<string> words, int line, string command, AnsibleVariableResolver variables, RunbookDraft draft)
    {
        if (ParseOptions(words, out var patterns) is not { } options || patterns.Count != 1)
        {
            draft.AddPlaceholderStep(line, command, $"'{command}': unsupported option", "add the command as a step manually");
            return;
        }

        foreach (
            var (option, advice) in new[]
            {
                ("-i", "import the inventory with 'cavra host import'"),
                ("-u", "use 'cavra host add --user' to set the SSH user in the inventory"),
            }
        )
        {
            if (options.TryGetValue(option, out var value)) draft.ReportMissing(line, $"{option} {value}", advice);
        }

        var pattern = options.TryGetValue("-l", out var limit) ? $"{patterns[0]}:&{limit}" : patterns[0];
        var hosts = AnsibleHostPatternConverter.ImportHostPattern(pattern, line, variables, draft);
        var account = options.ContainsKey("-b") ? options.GetValueOrDefault("--become-user") ?? "root" : null;
        var rollout = options.TryGetValue("-f", out var forks) && HostCountOrPercent.TryParse(forks, out _) ? new DraftRollout(forks) : null;
        var scope = new PlayScope(hosts, AnsiblePlaybookImporter.WithContinueOnFailure(hosts, rollout), account);
        var module = options.GetValueOrDefault("-m") ?? "command";
        var arguments = options.GetValueOrDefault("-a") ?? "";
        var name = $"{(module is "command" or "shell" ? "" : module + " ")}{arguments}".Trim();
        new AnsibleTaskImporter(variables, draft).AddModuleStep(
            name,
            new RawField(line, module, new RawScalar(line, arguments)),
            null,
            new RawMap(line, []),
            scope
        );
    }

    /// <summary>Parses the options, keyed by their short names. Returns null if an unknown option could change what runs.</summary>
    private static Dictionary<string, string>? ParseOptions(IReadOnlyList<string> words, out List<string> patterns)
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

            if (OutputOptions.Contains(word)) continue;
            var (name, value) = word.StartsWith("--", StringComparison.Ordinal)
                && word.IndexOf('=', StringComparison.Ordinal) is > 0 and var equalsIndex
                ? (word[..equalsIndex], word[(equalsIndex + 1)..]) : (word, null);
            var shortName = ToShortOptionName(name);
            if (shortName is null) return null;
            if (shortName != "-b" && value is null && ++i >= words.Count) return null;
            options[shortName] = shortName == "-b" ? "" : value ?? words[i];
        }

        return options;
    }

    private static string? ToShortOptionName(string name) => name switch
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
    private static IEnumerable<(int Line, string Text)> ReadCommandLines(string text)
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
