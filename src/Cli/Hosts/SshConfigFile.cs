using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Inventories;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Reads an SSH configuration with the files that it includes, which the server cannot see.</summary>
internal sealed class SshConfigFile(CliContext context)
{
    /// <summary>The limit of OpenSSH.</summary>
    private const int MaxDepth = 16;

    private readonly StringBuilder _text = new();

    internal static bool IsSshConfig(string text) => DirectiveRegex.IsMatch(text) && !text.Split('\n').Any(line => line.StartsWith('['));

    internal static string ExpandHome(CliContext context, string path)
    {
        var home = context.GetVariable("HOME") ?? context.GetVariable("USERPROFILE") ?? "/";
        var expanded = path is ['~', '/' or '\\', .. var rest] ? Path.Combine(home, rest) : path.Replace("%d", home, StringComparison.Ordinal);
        return Path.GetFullPath(expanded, context.CurrentDirectory);
    }

    internal async Task<string> ExpandIncludesAsync(string text)
    {
        await AppendAsync(text, 0);
        return _text.ToString();
    }

    private async Task AppendAsync(string text, int depth)
    {
        if (depth > MaxDepth || _text.Length > HostFile.MaxBytes)
            throw new CliFailureException("the SSH configuration includes itself, or too many other files.", ExitCodes.Usage);
        foreach (var line in text.Split('\n'))
        {
            var (keyword, arguments) = SshConfigLogins.ReadLine(line);
            if (keyword != "include")
            {
                _text.Append(line).Append('\n');
                continue;
            }

            foreach (var path in arguments.SelectMany(ListFiles))
            {
                var included = await UserTextFileReader.ReadTextAsync(
                    context, path, HostFile.MaxBytes, $"{HostFile.MaxBytes >> 20} MiB", context.CancellationToken);
                _text.Append(SshConfigLogins.IncludeStart).Append('\n');
                await AppendAsync(included, depth + 1);
                _text.Append(SshConfigLogins.IncludeEnd).Append('\n');
            }
        }
    }

    private IEnumerable<string> ListFiles(string pattern)
    {
        var path = ExpandHome(context, Path.IsPathRooted(pattern) || pattern.StartsWith('~') ? pattern : "~/.ssh/" + pattern);
        return ListMatches(path).Where(File.Exists).Order(StringComparer.Ordinal);
    }

    private static IEnumerable<string> ListMatches(string path)
    {
        if (!path.AsSpan().ContainsAny('*', '?'))
            return [path];
        return ListMatches(Path.GetDirectoryName(path)!).Where(Directory.Exists)
            .SelectMany(parent => Directory.EnumerateFileSystemEntries(parent, Path.GetFileName(path), new EnumerationOptions()));
    }

    private static BoundedRegex DirectiveRegex => field ??= new(
        @"^[ \t]*(?:host|include)[ \t]+[^\s=,;]+(?:[ \t]+[^\s=,;]+)*\r?$", RegexOptions.IgnoreCase | RegexOptions.Multiline, limitMs: 5000);
}
