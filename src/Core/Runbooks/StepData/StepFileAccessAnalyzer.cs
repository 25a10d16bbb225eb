using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Which files a command may open, ordered from least to most access.</summary>
public enum FileAccessScope
{
    /// <summary>No files.</summary>
    None,

    /// <summary>Only the files that are named in the command.</summary>
    Named,

    /// <summary>Any file.</summary>
    Any,
}

/// <summary>Classifies which files a step may read and write. A program that is not listed here may read and write any file.</summary>
public static partial class StepFileAccessAnalyzer
{
    /// <summary>
    /// Programs that neither write their arguments to a file nor read a file's content. For wrappers such as <c>sudo</c>, the inner command
    /// is classified separately.
    /// </summary>
    private static readonly FrozenSet<string> ProgramsWithoutFileAccess = CreateSet(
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
    public static (FileAccessScope Reads, FileAccessScope Writes) AnalyzeFileAccess(PlannedStep step)
    {
        if (step.Ask is not null || !StepConnectorRegistry.GetForStep(step).HasFileAccess)
            return (FileAccessScope.None, FileAccessScope.None);
        var commands = new[] { step.Command, step.Rollback is { Ask: null } rollback ? rollback.Command : null, step.Preview?.Command };
        var scopes = commands.OfType<StepCommand>().Select(StepConnectorRegistry.GetForStep(step).ToPolicyCommand)
            .SelectMany(ClassifyStepCommand).ToList();
        var readsOutputFile = !step.Outputs.IsDefault && step.Outputs.Any(output => output.File is not null);
        scopes.Add((readsOutputFile ? FileAccessScope.Named : FileAccessScope.None, FileAccessScope.None));
        return (scopes.Max(reach => reach.Reads), scopes.Max(reach => reach.Writes));
    }

    private static IEnumerable<(FileAccessScope Reads, FileAccessScope Writes)> ClassifyStepCommand(StepCommand command)
    {
        var facts = CommandAnalyzer.Analyze(command);
        if (facts.Opaque.Count > 0) return [(FileAccessScope.Any, FileAccessScope.Any)];
        var text = string.Join(' ', command.Argv);
        // Check the raw text, because the command analyzer does not report input redirections or the glob patterns of a `for` loop.
        var shellReads = ComputedRedirectionRegex().IsMatch(text)
            ? FileAccessScope.Any
            : RedirectionOrGlobRegex().IsMatch(text) ? FileAccessScope.Named : FileAccessScope.None;
        return facts.Commands.Where(c => c.Origin != CommandOrigin.StepShell && !facts.Functions.Contains(c.Path))
            .Select(ClassifyProgramCall).Append((shellReads, FileAccessScope.None));
    }

    private static (FileAccessScope Reads, FileAccessScope Writes) ClassifyProgramCall(AnalyzedCommand command)
    {
        var argumentScope = command.Arguments.All(IsFixedFileName) ? FileAccessScope.Named : FileAccessScope.Any;
        if (command.Program == "(write)")
            return (FileAccessScope.None, command.Arguments is [{ Text: "/dev/null" or "/dev/stdout" or "/dev/stderr" }]
                ? FileAccessScope.None
                : argumentScope);
        if (command.Path != command.Program && !SystemFolders.Contains(Path.GetDirectoryName(command.Path) ?? ""))
            return (FileAccessScope.Any, FileAccessScope.Any);
        return command.Program switch
        {
            "sh" or "bash" when command.Arguments is [{ Text: "-c" }, ..] => (FileAccessScope.None, FileAccessScope.None),
            // A file test counts as a read, because a file's name can itself carry a value.
            "test" or "[" when command.Arguments.Any(word => FileTestOptionRegex().IsMatch(word.Text)) => (argumentScope, FileAccessScope.None),
            "date" or "dig" or "hostname" or "pgrep" or "pkill" or "ss" or "xargs" when command.Arguments.Any(w => FileOptionRegex().IsMatch(w.Text))
                => (argumentScope, FileAccessScope.None),
            // `ls` reveals only names, and a step that names a file after a value is already classified as writing any file.
            "ls" => (FileAccessScope.Named, FileAccessScope.None),
            var program when ProgramsWithoutFileAccess.Contains(program) => (FileAccessScope.None, FileAccessScope.None),
            var program when NamedReaders.Contains(program) => (argumentScope, FileAccessScope.None),
            var program when NamedWriters.Contains(program) => (program is "cp" or "mv" ? argumentScope : FileAccessScope.None, argumentScope),
            _ when IsNetworkOnlyClientCall(command) =>
                (command.Arguments.Any(word => word.Dynamic) ? FileAccessScope.Any : FileAccessScope.Named, FileAccessScope.None),
            _ => (FileAccessScope.Any, command.AppearsReadOnly ? FileAccessScope.None : FileAccessScope.Any),
        };
    }

    /// <summary>
    /// Returns whether an argument is a fixed file name. False for computed or unsubstituted names, recursive options, and hidden files,
    /// which programs read as configuration.
    /// </summary>
    private static bool IsFixedFileName(ShellWord word) => !word.Dynamic && !UnresolvedFileNameRegex().IsMatch(word.Text);

    /// <summary>
    /// Returns whether a client such as <c>kubectl</c> or <c>curl</c> only calls its server. It still reads configuration from the home
    /// directory, which is the workspace.
    /// </summary>
    private static bool IsNetworkOnlyClientCall(AnalyzedCommand command)
    {
        var words = command.Arguments.Select(word => word.Text).ToList();
        var options = words.Where(word => word.StartsWith('-'));
        return command.Program switch
        {
            "kubectl" => words.Exists(KubectlVerbs.Contains) && !words.Exists(KubectlFileArgumentRegex().IsMatch),
            "curl" => options.All(SafeCurlOptionRegex().IsMatch),
            "psql" or "mysql" or "mariadb" => options.All(SafeSqlClientOptionRegex().IsMatch) && !words.Exists(SqlFileCommandRegex().IsMatch),
            _ => false,
        };
    }

    private static FrozenSet<string> CreateSet(string words) => words.Split(' ').ToFrozenSet(StringComparer.Ordinal);

    [GeneratedRegex(@"<\s*[^\s;|&<]*([$`]|\{\{)", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex ComputedRedirectionRegex();

    [GeneratedRegex(@"[<*]|[^$]\?|\[\[", RegexOptions.NonBacktracking)]
    private static partial Regex RedirectionOrGlobRegex();

    [GeneratedRegex(@"\A-[defhLrswx]\z", RegexOptions.NonBacktracking)]
    private static partial Regex FileTestOptionRegex();

    [GeneratedRegex(@"\A-[A-Za-z0-9]*[afF]|\A--[a-z-]*fil", RegexOptions.NonBacktracking)]
    private static partial Regex FileOptionRegex();

    [GeneratedRegex(@"\{\{|[*?\[]|(\A|/)\.[^./]|\A-[A-Za-z]*[rRacd]|\A--(rec|der|arch|dir|check|files0)",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex UnresolvedFileNameRegex();

    [GeneratedRegex(@"\A(config|cp|kustomize|cluster-info)\z|\A-[fkR]|\A--(filename|kustomize|cache-dir|profile|log-)",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex KubectlFileArgumentRegex();

    [GeneratedRegex(@"\A(-[fsSLkiI]*([XHdum].*)?|--(request|header|data[a-z-]*|json|user|fail|silent|show-error|location|max-time|retry))\z",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex SafeCurlOptionRegex();

    [GeneratedRegex(@"\A(-[XAtqNB]*([cehpPUudDv].*)?|--(command|execute|host|port|user|username|dbname|database)(=.*)?)\z",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture | RegexOptions.Singleline)]
    private static partial Regex SafeSqlClientOptionRegex();

    [GeneratedRegex(@"\\|\b(tee|source|system|pager|outfile|dumpfile|infile|copy)\b",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SqlFileCommandRegex();
}
