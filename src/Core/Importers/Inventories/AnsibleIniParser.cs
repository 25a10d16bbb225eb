using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Parses Ansible INI inventories: hosts with variables, and <c>[group]</c>, <c>[group:vars]</c> and <c>[group:children]</c> sections.
/// </summary>
internal static class AnsibleIniParser
{
    public static void Parse(string text, AnsibleInventoryBuilder groups)
    {
        var (group, sectionKind) = ("ungrouped", "");
        var lineNumber = 0;
        foreach (var raw in text.Split('\n'))
        {
            lineNumber++;
            var line = raw.Trim();
            if (line.Length == 0 || line[0] is '#' or ';') continue;
            if (line[0] == '[')
            {
                (group, sectionKind) = ParseSectionHeader(line, lineNumber);
                groups.AddGroup(group, lineNumber);
            }
            else if (sectionKind == "vars")
            {
                var equalsIndex = line.IndexOf('=', StringComparison.Ordinal);
                if (equalsIndex <= 0) throw new HostFileException(lineNumber, "A variable must have the format name=value.");
                groups.SetGroupVariable(
                    group, line[..equalsIndex].Trim(), NormalizeBoolean(ParseValue(line[(equalsIndex + 1)..].Trim())), lineNumber);
            }
            else if (sectionKind == "children")
            {
                groups.AddChildGroup(group, TokenizeLine(line, lineNumber)[0], lineNumber);
            }
            else
            {
                AddHost(groups, group, TokenizeLine(line, lineNumber), lineNumber);
            }
        }
    }

    private static (string Group, string Part) ParseSectionHeader(string line, int lineNumber)
    {
        var end = line.IndexOf(']', StringComparison.Ordinal);
        var rest = end < 0 ? "" : line[(end + 1)..].TrimStart();
        var names = end < 0 ? [] : line[1..end].Split(':');
        var isSection = names is [{ Length: > 0 }] or [{ Length: > 0 }, "hosts" or "vars" or "children"];
        if (isSection && (rest.Length == 0 || rest[0] is '#' or ';')) return (names[0].Trim(), names.ElementAtOrDefault(1) ?? "");
        throw new HostFileException(lineNumber, "A section header must be [group], [group:vars] or [group:children].");
    }

    private static void AddHost(AnsibleInventoryBuilder groups, string group, List<string> words, int lineNumber)
    {
        if (words.Count == 0) return;
        var variables = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var word in words.Skip(1))
        {
            var equalsIndex = word.IndexOf('=', StringComparison.Ordinal);
            if (equalsIndex <= 0)
                throw new HostFileException(lineNumber, $"'{HostSelector.SanitizeForMessage(word)}' must have the format name=value.");
            variables[word[..equalsIndex]] = NormalizeBoolean(word[(equalsIndex + 1)..]);
        }

        // A colon after the name introduces a port, unless it is part of a range or an IPv6 address.
        var name = words[0];
        var colon = name.LastIndexOf(':');
        if (colon > name.LastIndexOf(']') && (name.IndexOf(':', StringComparison.Ordinal) == colon || name.Contains(']', StringComparison.Ordinal)))
        {
            variables.TryAdd("ansible_port", name[(colon + 1)..]);
            name = name[..colon];
        }

        groups.AddHosts(group, name, variables, lineNumber);
    }

    // Ansible parses INI values as Python literals, so only `True` and `False` are Booleans.
    private static string NormalizeBoolean(string value) => value is "True" or "False" ? AnsibleBoolean.ToLabelValue(value) : value;

    // A quoted value is a Python literal, so a doubled backslash is an escape, as in `CORP\\ann`. A comment may follow the value.
    private static string ParseValue(string text)
    {
        var end = text.Length > 1 && text[0] is '"' or '\'' ? text.IndexOf(text[0], 1) : -1;
        if (end > 0 && text[(end + 1)..].TrimStart() is "" or ['#', ..]) return text[1..end].Replace(@"\\", @"\", StringComparison.Ordinal);
        for (var index = text.IndexOf('#', StringComparison.Ordinal); index > 0; index = text.IndexOf('#', index + 1))
        {
            if (char.IsWhiteSpace(text[index - 1])) return text[..index].TrimEnd();
        }

        return text;
    }

    private static List<string> TokenizeLine(string line, int lineNumber) => HostFileLineTokenizer.Tokenize(line, ShellDialect.Ansible)
        ?? throw new HostFileException(lineNumber, "A closing quotation mark is missing.");
}
