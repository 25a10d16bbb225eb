using System.Formats.Tar;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Finds the scripts in a folder that steps name, and warns if policy would restrict them as commands.</summary>
public sealed partial class StoredScriptAnalyzer(PolicyData policy, EnvironmentProfile profile)
{
    private const int MaxScripts = 20;
    private const int MaxWarnings = 5;

    private readonly CredentialFileDetector _credentials = new(policy.CredentialFiles);

    /// <param name="archive">The folder as a tar archive.</param>
    /// <param name="steps">The steps that have this folder.</param>
    public List<StoredScript> FindScripts(byte[] archive, IReadOnlyList<PlannedStep> steps)
    {
        var files = ReadFiles(archive);
        var found = new OrderedDictionary<string, List<PlannedStep>>(StringComparer.Ordinal);
        foreach (var same in steps.GroupBy(step => (step.Command, step.Rollback?.Command, step.WorkingDirectory)))
        {
            foreach (var path in ListNamedScripts(same.First(), files))
            {
                found.TryAdd(path, []);
                found[path].AddRange(same);
            }
        }

        var scripts = found.Take(MaxScripts).Select(script => Describe(script.Key, files[script.Key].Content, script.Value)).ToList();
        if (found.Count > MaxScripts)
        {
            var numbers = found.Skip(MaxScripts).SelectMany(script => script.Value).Select(step => step.Number).Distinct().Order();
            var warning = $"This script and any others past the first {MaxScripts} are not shown.";
            scripts.Add(new() { Path = found.GetAt(MaxScripts).Key, StepNumbers = [.. numbers], Warnings = [warning] });
        }

        return scripts;
    }

    private static Dictionary<string, FolderFile> ReadFiles(byte[] archive)
    {
        var files = new Dictionary<string, FolderFile>(StringComparer.Ordinal);
        using var stream = new MemoryStream(archive);
        using var reader = new TarReader(stream);
        try
        {
            while (reader.GetNextEntry() is { } entry)
            {
                if (entry is not { EntryType: TarEntryType.RegularFile or TarEntryType.V7RegularFile, Length: > 0 })
                    continue;
                var content = archive.AsMemory((int)entry.DataOffset, (int)entry.Length);
                files[Normalize(entry.Name)] = new(content, entry.Mode.HasFlag(UnixFileMode.UserExecute) || content.Span.StartsWith("#!"u8));
            }
        }
        catch (Exception error) when (error is InvalidDataException or IOException or FormatException or ArgumentException or OverflowException)
        {
            // The worker refuses a damaged archive, so none of it runs.
            return [];
        }

        return files;
    }

    /// <summary>Lists the scripts that the step's commands name, and those that these name in turn. Data files are left out.</summary>
    private static List<string> ListNamedScripts(PlannedStep step, Dictionary<string, FolderFile> files)
    {
        var directory = StepFolder.IsInCopy(step.WorkingDirectory) ? step.WorkingDirectory[StepFolder.CopyPath.Length..] : "";
        var isPlaybook = StepConnectorRegistry.GetForStep(step).RequiresFolder;
        var paths = new List<string>();
        var arguments = step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []);
        var texts = new Queue<(string Text, string Directory)>(arguments.Select(text => (text, directory)));
        while (texts.TryDequeue(out var source))
        {
            var words = WordRegex.Matches(source.Text.Replace(StepFolder.CopyPath, "", StringComparison.Ordinal)).Select(match => match.Value);
            foreach (var path in words.SelectMany(word => new[] { $"{directory}/{word}", $"{source.Directory}/{word}", word }).Select(Normalize))
            {
                if (paths.Contains(path) || files.GetValueOrDefault(path) is not { } file)
                    continue;
                var isNamedPlaybook = isPlaybook && paths.Count == 0 && PlaybookRegex().IsMatch(Encoding.UTF8.GetString(Limit(file.Content)));
                if (!file.IsProgram && !isNamedPlaybook && !ScriptNameRegex().IsMatch(path))
                    continue;
                paths.Add(path);
                if (paths.Count <= MaxScripts)
                    texts.Enqueue((Encoding.UTF8.GetString(Limit(file.Content)), HostPaths.GetParent("/" + path)));
            }
        }

        return paths;
    }

    private static ReadOnlySpan<byte> Limit(ReadOnlyMemory<byte> content) => content.Span[..Math.Min(content.Length, NamedScript.MaxShownBytes)];

    private static string Normalize(string path) => Path.GetFullPath("/" + path).TrimStart('/');

    private StoredScript Describe(string path, ReadOnlyMemory<byte> content, List<PlannedStep> steps)
    {
        var script = new StoredScript { Path = path, StepNumbers = [.. steps.Select(step => step.Number).Order()] };
        if (_credentials.IsCredentialFile("/" + path) || content.Span.IndexOf("PRIVATE KEY-----"u8) >= 0)
            return script with { Warnings = ["It can contain credentials, so it is not shown."] };
        if (content.Length > NamedScript.MaxShownBytes || content.Span.Contains((byte)0) || !Utf8.IsValid(content.Span))
            return script with { Warnings = ["It is too large to show, or is not text."] };
        var text = Encoding.UTF8.GetString(content.Span);
        var isShell = (ShebangInterpreter.FromScript(text)?.Program ?? Path.GetExtension(path)) is "sh" or "bash" or ".sh";
        return script with { Text = text, Warnings = isShell ? [.. ListWarnings(text, steps[0]).Take(MaxWarnings)] : [] };
    }

    private IEnumerable<string> ListWarnings(string text, PlannedStep step)
    {
        var question = PolicyQuestion.ForStep(step with { Command = new() { Argv = [text], Shell = true } }, profile);
        var facts = question.AnalyzeCommand(policy);
        return from rule in policy.Rules
               where rule.Effect is RuleEffect.Deny or RuleEffect.TwoKeys && CommandRuleMatcher.FindMatch(rule, question, facts) is not null
               let consequence = rule.Effect == RuleEffect.Deny ? "be denied" : "need two approvers"
               select $"As a command, this script would {consequence}: {rule.Reason} [{rule.Id}]";
    }

    private static BoundedRegex WordRegex => field ??= new(@"[\w.+@/-]{1,255}", limitMs: 5000);

    [GeneratedRegex(@"\.(?:sh|bash|py|pl|rb|js|php|sql)$", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ScriptNameRegex();

    [GeneratedRegex(@"^(?:- |  )(?:hosts|(?:ansible\.builtin\.)?import_playbook):", RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex PlaybookRegex();

    private sealed record FolderFile(ReadOnlyMemory<byte> Content, bool IsProgram);
}
