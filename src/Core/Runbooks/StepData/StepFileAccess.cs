using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Which files a command may open, ordered from least to most access.</summary>
public enum FileReach
{
    /// <summary>No files.</summary>
    None,

    /// <summary>Only the files that are named in the command.</summary>
    Named,

    /// <summary>Any file.</summary>
    Any,
}

/// <summary>Classifies which files a step may read and write. A program that is not listed here may read and write any file.</summary>
public static partial class StepFileAccess
{
    /// <summary>
    /// Programs that neither write their arguments to a file nor read a file's content. For wrappers such as <c>sudo</c>, the inner command
    /// is classified separately.
    /// </summary>
    private static readonly FrozenSet<string> WithoutFiles = CreateSet(
        ": [ basename break cd chgrp chmod chown continue date df dig dirname doas echo env exit export expr false free getent host hostname id "
        + "kill local nice nslookup pgrep ping pkill printf ps pwd read return rm rmdir seq service set shift sleep ss sudo systemctl test "
        + "timeout tr true uname unset uptime wait whoami xargs");

    private static readonly FrozenSet<string> NamedReaders = CreateSet("cat cmp cut grep head md5sum readlink sha256sum stat tail wc");
    private static readonly FrozenSet<string> NamedWriters = CreateSet("cp mkdir mv tee touch");
    private static readonly FrozenSet<string> SystemFolders = CreateSet("/bin /sbin /usr/bin /usr/sbin");

    /// <summary>The <c>kubectl</c> subcommands that only call the cluster API.</summary>
    private static readonly FrozenSet<string> KubectlVerbs = CreateSet(
        "annotate cordon delete describe drain get label logs patch rollout scale set taint top uncordon wait");

    /// <summary>Returns which files the step's command, rollback and preview may read and write.</summary>
    public static (FileReach Reads, FileReach Writes) Analyze(PlannedStep step)
    {
        if (step.Ask is not null || StepConnectorTable.Of(step) is ClientConnector) return (FileReach.None, FileReach.None);
        var commands = new[] { step.Command, step.Rollback is { Ask: null } rollback ? rollback.Command : null, step.Preview?.Command };
        var reaches = commands.OfType<StepCommand>().Select(StepConnectorTable.Of(step).Judged).SelectMany(Classify).ToList();
        var readsOutputFile = !step.Outputs.IsDefault && step.Outputs.Any(output => output.File is not null);
        reaches.Add((readsOutputFile ? FileReach.Named : FileReach.None, FileReach.None));
        return (reaches.Max(reach => reach.Reads), reaches.Max(reach => reach.Writes));
    }

    private static IEnumerable<(FileReach Reads, FileReach Writes)> Classify(StepCommand command)
    {
        var facts = CommandAnalyzer.Analyze(command);
        if (facts.Opaque.Count > 0) return [(FileReach.Any, FileReach.Any)];
        var text = string.Join(' ', command.Argv);
        // Check the raw text, because the command analyzer does not report input redirections or the glob patterns of a `for` loop.
        var ofShell = ComputedInput().IsMatch(text) ? FileReach.Any : ShellRead().IsMatch(text) ? FileReach.Named : FileReach.None;
        return facts.Commands.Where(c => c.Origin != CommandOrigin.StepShell && !facts.Functions.Contains(c.Path))
            .Select(Classify).Append((ofShell, FileReach.None));
    }

    private static (FileReach Reads, FileReach Writes) Classify(FoundCommand command)
    {
        var named = command.Arguments.All(IsPlainName) ? FileReach.Named : FileReach.Any;
        if (command.Program == "(write)")
            return (FileReach.None, command.Arguments is [{ Text: "/dev/null" or "/dev/stdout" or "/dev/stderr" }] ? FileReach.None : named);
        if (command.Path != command.Program && !SystemFolders.Contains(Path.GetDirectoryName(command.Path) ?? ""))
            return (FileReach.Any, FileReach.Any);
        return command.Program switch
        {
            "sh" or "bash" when command.Arguments is [{ Text: "-c" }, ..] => (FileReach.None, FileReach.None),
            // A file test counts as a read, because a file's name can itself carry a value.
            "test" or "[" when command.Arguments.Any(word => FileTest().IsMatch(word.Text)) => (named, FileReach.None),
            "date" or "dig" or "hostname" or "pgrep" or "pkill" or "ss" or "xargs" when command.Arguments.Any(w => FileOption().IsMatch(w.Text))
                => (named, FileReach.None),
            // `ls` reveals only names, and a step that names a file after a value is already classified as writing any file.
            "ls" => (FileReach.Named, FileReach.None),
            var program when WithoutFiles.Contains(program) => (FileReach.None, FileReach.None),
            var program when NamedReaders.Contains(program) => (named, FileReach.None),
            var program when NamedWriters.Contains(program) => (program is "cp" or "mv" ? named : FileReach.None, named),
            _ when IsPlainClientCall(command) => (command.Arguments.Any(word => word.Dynamic) ? FileReach.Any : FileReach.Named, FileReach.None),
            _ => (FileReach.Any, command.Reads ? FileReach.None : FileReach.Any),
        };
    }

    /// <summary>
    /// Returns whether an argument is a fixed file name. False for computed or unsubstituted names, recursive options, and hidden files,
    /// which programs read as configuration.
    /// </summary>
    private static bool IsPlainName(ShellWord word) => !word.Dynamic && !UnknownName().IsMatch(word.Text);

    /// <summary>
    /// Returns whether a client such as <c>kubectl</c> or <c>curl</c> only calls its server. It still reads configuration from the home
    /// directory, which is the workspace.
    /// </summary>
    private static bool IsPlainClientCall(FoundCommand command)
    {
        var words = command.Arguments.Select(word => word.Text).ToList();
        var options = words.Where(word => word.StartsWith('-'));
        return command.Program switch
        {
            "kubectl" => words.Exists(KubectlVerbs.Contains) && !words.Exists(KubectlFileWord().IsMatch),
            "curl" => options.All(CurlOption().IsMatch),
            "psql" or "mysql" or "mariadb" => options.All(SqlOption().IsMatch) && !words.Exists(SqlClientCommand().IsMatch),
            _ => false,
        };
    }

    private static FrozenSet<string> CreateSet(string words) => words.Split(' ').ToFrozenSet(StringComparer.Ordinal);

    [GeneratedRegex(@"<\s*[^\s;|&<]*([$`]|\{\{)", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex ComputedInput();

    [GeneratedRegex(@"[<*]|[^$]\?|\[\[", RegexOptions.NonBacktracking)]
    private static partial Regex ShellRead();

    [GeneratedRegex(@"\A-[defhLrswx]\z", RegexOptions.NonBacktracking)]
    private static partial Regex FileTest();

    [GeneratedRegex(@"\A-[A-Za-z0-9]*[afF]|\A--[a-z-]*fil", RegexOptions.NonBacktracking)]
    private static partial Regex FileOption();

    [GeneratedRegex(@"\{\{|[*?\[]|(\A|/)\.[^./]|\A-[A-Za-z]*[rRacd]|\A--(rec|der|arch|dir|check|files0)",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex UnknownName();

    [GeneratedRegex(@"\A(config|cp|kustomize|cluster-info)\z|\A-[fkR]|\A--(filename|kustomize|cache-dir|profile|log-)",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex KubectlFileWord();

    [GeneratedRegex(@"\A(-[fsSLkiI]*([XHdum].*)?|--(request|header|data[a-z-]*|json|user|fail|silent|show-error|location|max-time|retry))\z",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex CurlOption();

    [GeneratedRegex(@"\A(-[XAtqNB]*([cehpPUudDv].*)?|--(command|execute|host|port|user|username|dbname|database)(=.*)?)\z",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture | RegexOptions.Singleline)]
    private static partial Regex SqlOption();

    [GeneratedRegex(@"\\|\b(tee|source|system|pager|outfile|dumpfile|infile|copy)\b",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SqlClientCommand();
}
