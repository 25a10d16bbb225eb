using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Reads a host file in any supported format.</summary>
public static partial class HostFileReader
{
    /// <summary>Parses a host file. Errors are returned in the result instead of thrown.</summary>
    /// <param name="bytes">The file contents, in UTF-8 or UTF-16.</param>
    /// <param name="format">The file format, or null to detect it from the content.</param>
    /// <param name="environments">The environment aliases, or null to use the built-in ones.</param>
    public static HostFile Read(ReadOnlySpan<byte> bytes, HostFileFormat? format, EnvironmentAliasMap? environments = null)
    {
        var builder = new HostFileBuilder(environments ?? EnvironmentAliasMap.Default);
        try
        {
            var text = HostFileDecoder.Decode(bytes);
            if (string.IsNullOrWhiteSpace(text)) throw new HostFileException(0, "The file is empty.");
            ReadHosts(text, format ?? DetectFormat(text), builder);
        }
        catch (HostFileException e)
        {
            builder.AddProblem(e.Line, e.Message);
        }

        return builder.Build();
    }

    /// <summary>Returns whether a file is read as an Ansible inventory. One that cannot be parsed counts, because it may hold secrets.</summary>
    public static bool IsAnsibleInventory(ReadOnlySpan<byte> bytes, HostFileFormat? format)
    {
        if (format is HostFileFormat.Csv or HostFileFormat.SshConfig) return false;
        try
        {
            var text = HostFileDecoder.Decode(bytes);
            return !string.IsNullOrWhiteSpace(text) && (format ?? DetectFormat(text)) is HostFileFormat.Ansible or HostFileFormat.Json
                && (ParseTree(text, format) is not { } root || JsonHostReader.FindHostList(root) is null);
        }
        catch (HostFileException)
        {
            return true;
        }
    }

    /// <summary>Parses JSON or YAML. Returns null for any other text.</summary>
    internal static RawNode? ParseTree(string text, HostFileFormat? format) =>
        format == HostFileFormat.Json || IsJson(text) ? InventoryDialect.ReadJson(text) : IsYaml(text) ? InventoryDialect.ReadYaml(text) : null;

    private static void ReadHosts(string text, HostFileFormat format, HostFileBuilder builder)
    {
        switch (format)
        {
            case HostFileFormat.Csv:
                CsvHostReader.Read(text, builder);
                return;
            case HostFileFormat.SshConfig:
                SshConfigHostReader.Read(text, builder);
                return;
        }

        var root = ParseTree(text, format);
        if ((root as RawMap)?[ResolvedHostFile.RootKey] is RawMap resolved)
        {
            ResolvedHostFile.Read(resolved, builder);
            return;
        }

        if (root is not null && JsonHostReader.FindHostList(root) is { } list)
        {
            JsonHostReader.Read(list, builder);
            return;
        }

        var groups = new AnsibleInventoryBuilder(builder);
        AnsibleInventoryReader.AddSource(text, root, groups);
        groups.ResolveAndAddHosts(new([]));
    }

    private static HostFileFormat DetectFormat(string text)
    {
        if (IsJson(text)) return HostFileFormat.Json;
        // Check for INI sections first, because an Ansible inventory may have a variable named `host`.
        if (!IniSectionRegex().IsMatch(text) && SshHostLineRegex().IsMatch(text)) return HostFileFormat.SshConfig;
        if (IsYaml(text)) return HostFileFormat.Ansible;
        var firstLine = text.AsSpan().TrimStart();
        var end = firstLine.IndexOf('\n');
        if (end >= 0) firstLine = firstLine[..end];
        // INI host lines and section headers have no such delimiters, except for commas in quoted variable values, so exclude lines with
        // `=`.
        var isTable = firstLine is not ['[' or '#', ..] && firstLine.IndexOfAny(",;\t|") > 0 && !firstLine.Contains('=');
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

    private static bool IsYaml(string text) => YamlStartRegex().IsMatch(text);

    private const RegexOptions LineRegexOptions = RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking;

    [GeneratedRegex(@"\A(\s*(#.*)?\n)*(---|- |[A-Za-z0-9_-]+:(\s|$))", LineRegexOptions)]
    private static partial Regex YamlStartRegex();

    [GeneratedRegex(@"^[ \t]*\[[^\]\n]+\][ \t]*([#;].*)?$", LineRegexOptions)]
    private static partial Regex IniSectionRegex();

    [GeneratedRegex(@"^[ \t]*Host[ \t=]+[^,;|\t\n]+$", LineRegexOptions | RegexOptions.IgnoreCase)]
    private static partial Regex SshHostLineRegex();
}
