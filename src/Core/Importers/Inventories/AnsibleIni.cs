using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Parses Ansible INI inventories: hosts with variables, and <c>[group]</c>, <c>[group:vars]</c> and <c>[group:children]</c> sections.
/// </summary>
internal static class AnsibleIni
{
    public static void Read(string text, AnsibleGroups groups)
    {
        var (group, part) = ("ungrouped", "");
        var number = 0;
        foreach (var raw in text.Split('\n'))
        {
            number++;
            var line = raw.Trim();
            if (line.Length == 0 || line[0] is '#' or ';') continue;
            if (line[0] == '[')
            {
                (group, part) = Section(line, number);
                groups.AddGroup(group, number);
            }
            else if (part == "vars")
            {
                var sign = line.IndexOf('=', StringComparison.Ordinal);
                if (sign <= 0) throw new HostFileException(number, "A variable must have the format name=value.");
                groups.SetVariable(group, line[..sign].Trim(), Typed(Value(line[(sign + 1)..].Trim())), number);
            }
            else if (part == "children")
            {
                groups.AddChild(group, Words(line, number)[0], number);
            }
            else
            {
                AddHost(groups, group, Words(line, number), number);
            }
        }
    }

    private static (string Group, string Part) Section(string line, int number)
    {
        var end = line.IndexOf(']', StringComparison.Ordinal);
        var rest = end < 0 ? "" : line[(end + 1)..].TrimStart();
        var names = end < 0 ? [] : line[1..end].Split(':');
        var isSection = names is [{ Length: > 0 }] or [{ Length: > 0 }, "hosts" or "vars" or "children"];
        if (isSection && (rest.Length == 0 || rest[0] is '#' or ';')) return (names[0].Trim(), names.ElementAtOrDefault(1) ?? "");
        throw new HostFileException(number, "A section header must be [group], [group:vars] or [group:children].");
    }

    private static void AddHost(AnsibleGroups groups, string group, List<string> words, int number)
    {
        if (words.Count == 0) return;
        var variables = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var word in words.Skip(1))
        {
            var sign = word.IndexOf('=', StringComparison.Ordinal);
            if (sign <= 0) throw new HostFileException(number, $"'{HostSelector.Shown(word)}' must have the format name=value.");
            variables[word[..sign]] = Typed(word[(sign + 1)..]);
        }

        // A colon after the name introduces a port, unless it is part of a range or an IPv6 address.
        var name = words[0];
        var colon = name.LastIndexOf(':');
        if (colon > name.LastIndexOf(']') && (name.IndexOf(':', StringComparison.Ordinal) == colon || name.Contains(']', StringComparison.Ordinal)))
        {
            variables.TryAdd("ansible_port", name[(colon + 1)..]);
            name = name[..colon];
        }

        groups.AddHosts(group, name, variables, number);
    }

    // Ansible parses INI values as Python literals, so only `True` and `False` are Booleans.
    private static string Typed(string value) => value is "True" or "False" ? AnsibleFlag.Label(value) : value;

    // A quoted value is a Python literal, so a doubled backslash is an escape, as in `CORP\\ann`. A comment may follow the value.
    private static string Value(string text)
    {
        var end = text.Length > 1 && text[0] is '"' or '\'' ? text.IndexOf(text[0], 1) : -1;
        if (end > 0 && text[(end + 1)..].TrimStart() is "" or ['#', ..]) return text[1..end].Replace(@"\\", @"\", StringComparison.Ordinal);
        for (var at = text.IndexOf('#', StringComparison.Ordinal); at > 0; at = text.IndexOf('#', at + 1))
        {
            if (char.IsWhiteSpace(text[at - 1])) return text[..at].TrimEnd();
        }

        return text;
    }

    private static List<string> Words(string line, int number) => ShellWords.Split(line, ShellDialect.Ansible)
        ?? throw new HostFileException(number, "A closing quotation mark is missing.");
}
