using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Reads a host file in any supported format.</summary>
public static partial class HostFileReader
{
    /// <summary>Parses a host file. Errors are returned in the result instead of thrown.</summary>
    /// <param name="bytes">The file contents, in UTF-8 or UTF-16.</param>
    /// <param name="format">The file format, or null to detect it from the content.</param>
    /// <param name="environments">The environment aliases, or null to use the built-in ones.</param>
    public static HostFile Read(ReadOnlySpan<byte> bytes, HostFileFormat? format, EnvironmentWords? environments = null)
    {
        var found = new HostFileBuilder(environments ?? EnvironmentWords.Common);
        try
        {
            var text = FileText.Decode(bytes);
            if (string.IsNullOrWhiteSpace(text)) throw new HostFileException(0, "The file is empty.");
            Read(text, format ?? FormatOf(text), found);
        }
        catch (HostFileException e)
        {
            found.Problem(e.Line, e.Message);
        }

        return found.Build();
    }

    private static void Read(string text, HostFileFormat format, HostFileBuilder found)
    {
        switch (format)
        {
            case HostFileFormat.Csv:
                CsvHosts.Read(text, found);
                return;
            case HostFileFormat.SshConfig:
                SshConfig.Read(text, found);
                return;
        }

        var isJson = format == HostFileFormat.Json || IsJson(text);
        var root = isJson ? InventoryDialect.ReadJson(text) : IsYaml(text) ? InventoryDialect.ReadYaml(text) : null;
        if (root is not null && JsonHosts.ListOf(root) is { } list)
        {
            JsonHosts.Read(list, found);
            return;
        }

        var groups = new AnsibleGroups(found);
        if (root is null) AnsibleIni.Read(text, groups);
        else AnsibleTree.Read(root, groups, found);
        groups.Finish();
    }

    private static HostFileFormat FormatOf(string text)
    {
        if (IsJson(text)) return HostFileFormat.Json;
        // Check for INI sections first, because an Ansible inventory may have a variable named `host`.
        if (!Section().IsMatch(text) && SshHost().IsMatch(text)) return HostFileFormat.SshConfig;
        if (IsYaml(text)) return HostFileFormat.Ansible;
        var first = text.AsSpan().TrimStart();
        var end = first.IndexOf('\n');
        if (end >= 0) first = first[..end];
        // INI host lines and section headers have no such delimiters, except for commas in quoted variable values, so exclude lines with
        // `=`.
        var isTable = first is not ['[' or '#', ..] && first.IndexOfAny(",;\t|") > 0 && !first.Contains('=');
        return isTable ? HostFileFormat.Csv : HostFileFormat.Ansible;
    }

    // An INI inventory may start with `[web]`, whereas a JSON list starts with `[{` or is empty.
    private static bool IsJson(string text)
    {
        var start = text.AsSpan().TrimStart();
        while (start.StartsWith("//", StringComparison.Ordinal) && start.IndexOf('\n') is var end and >= 0)
            start = start[end..].TrimStart();
        return start is ['{', ..] || (start is ['[', .. var rest] && rest.TrimStart() is ['{' or ']', ..]);
    }

    private static bool IsYaml(string text) => FirstYaml().IsMatch(text);

    private const RegexOptions Lines = RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking;

    [GeneratedRegex(@"\A(\s*(#.*)?\n)*(---|- |[A-Za-z0-9_-]+:(\s|$))", Lines)]
    private static partial Regex FirstYaml();

    [GeneratedRegex(@"^[ \t]*\[[^\]\n]+\][ \t]*([#;].*)?$", Lines)]
    private static partial Regex Section();

    [GeneratedRegex(@"^[ \t]*Host[ \t=]+[^,;|\t\n]+$", Lines | RegexOptions.IgnoreCase)]
    private static partial Regex SshHost();
}
