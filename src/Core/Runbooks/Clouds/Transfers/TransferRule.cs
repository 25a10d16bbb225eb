using Cavra.Actors.Clouds;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>
/// Refuses a transfer that could lose data to the worker's directory. From there, <c>aws s3 sync "$PWD" s3://site --delete</c> would empty
/// the bucket, and <c>aws s3 mv s3://b/x "$PWD"</c> would lose the only copy. In doubt, it refuses.
/// </summary>
internal sealed class TransferRule(PlannedStep step, SentFolder? folder, bool isTyped)
{
    private const string AliasPrefix = "MC_HOST_";

    private readonly PlannedCloud _cloud = PlannedCloud.From(step.Target)!;
    private readonly HashSet<string> _ownFiles = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [];

    public bool HasChangedDirectory { get; private set; }

    /// <summary>Returns a problem that outputs cause. The rest was checked with the folder's scripts, which are not available here.</summary>
    /// <param name="restorePlaceholders">Returns the step as it was planned.</param>
    public static string? FindProblemWithOutputs(PlannedStep filled, Func<PlannedStep> restorePlaceholders)
    {
        var problems = ListProblems(filled);
        return problems.Count == 0 ? null : problems.Except(ListProblems(restorePlaceholders()), StringComparer.Ordinal).FirstOrDefault();

        static List<string> ListProblems(PlannedStep step)
        {
            var rule = new TransferRule(step, SentFolder.FromStep(step), isTyped: false);
            rule.FindProblem();
            return rule._problems;
        }
    }

    /// <summary>Returns whether the text has the placeholder of an output or an item, so that it is checked once that is known.</summary>
    public static bool IsPending(PlannedStep step, string text)
    {
        var own = step.Template?.Rollback is { } rollback ? StepOutputSubstitution.GetReferencedOutputs(rollback) : [];
        var names = (step.Template?.Needs ?? []).Concat(step.Loop?.Item.Needs ?? []).Concat(own);
        return names.Any(name => text.Contains(name, StringComparison.Ordinal));
    }

    /// <summary>Returns whether the word names a file that the script writes for one of its transfers. Call it after the check.</summary>
    public bool IsOwnFile(string word) => _ownFiles.Contains(word);

    public string? FindProblem()
    {
        if (step.Omitted is not null)
            return null;
        Check(StepShellState.GetCommandWithState(step, isRollback: false));
        if (step.Rollback is { Automatic: false, Ask: null })
            Check(StepShellState.GetCommandWithState(step, isRollback: true));
        return _problems.FirstOrDefault();
    }

    private static string Describe(ShellWord word) => word switch
    {
        { Dynamic: true, IsPattern: false } => "a computed path",
        { Text: "" } => "an empty path",
        _ when word.Text.StartsWith(ShellIdioms.TemporaryPrefix, StringComparison.Ordinal) => "a temporary path",
        _ => word.Text.Replace(WorkerPath.CurrentMark, "$PWD", StringComparison.Ordinal),
    };

    private static string GetFirstName(ShellWord word) => TransferSyntax.GetStart(word).Split('/') is [var name, ..] parts
        && (parts.Length > 1 || !word.Dynamic) && name is [not ('.' or '~'), ..] && !name.Contains(WorkerPath.CurrentMark, StringComparison.Ordinal)
            ? name
            : "";

    private void Check(StepCommand command)
    {
        var walker = new ScriptWalker(folder, _cloud.Programs, Visit);
        walker.Walk(command, step.WorkingDirectory, _cloud.Variables);
        _ownFiles.UnionWith(walker.Files.UsedWords);
        HasChangedDirectory |= walker.HasChangedDirectory;
        if (walker.IsIncomplete)
            _problems.Add("The command calls too many functions and scripts to check their transfers. Split it.");
    }

    private void Visit(ScriptWalker walker, Transfer transfer)
    {
        var missing = transfer.Sources.FindAll(source => !IsRemote(walker, transfer, source) && !HasContent(walker, source));
        var subject = walker.ScriptName is { } script ? $"The script {script}" : "The command";
        var local = transfer.Destination is { } word && !IsRemote(walker, transfer, word) ? word : (ShellWord?)null;
        var mayReachCloud = local is not { } destination || destination is { Dynamic: true, IsPattern: false } || IsPending(step, destination.Text)
            || (transfer.Syntax.Name == "mc" && GetFirstName(destination) != "");
        if (transfer.MayPrune && mayReachCloud && missing.Count > 0)
            _problems.Add(DescribeSource(subject, transfer, missing[0]));

        var isFromCloud = transfer.Sources.Exists(source => IsRemote(walker, transfer, source) || missing.Contains(source));
        if (transfer.Moves && isFromCloud && local is { } target && !IsKept(walker, transfer, target))
        {
            _problems.Add(target is { Dynamic: true, IsPattern: false }
                ? $"{subject} moves data to a computed path, which may be on the worker and is then deleted. Start it with its scheme, as in \"s3://$BUCKET\"."
                : $"{subject} moves data to {Describe(target)} on the worker, which is deleted when the command ends. Copy the data instead.");
        }

        if (local is { } written && missing.Count == 0 && !(transfer.Moves && isFromCloud))
            walker.Effects.WriteCopy(transfer.Sources, written, transfer.CopiesTree);
    }

    private bool HasContent(ScriptWalker walker, ShellWord source)
    {
        var paths = walker.Resolve(source).ToList();

        // The values that a script of the folder receives are not checked again.
        if (walker.ScriptName is null && (IsPending(step, source.Text) || paths.Exists(path => IsPending(step, path))))
            return true;
        if (IsPending(step, source.Text.Split('/')[0]))
            return false;
        var unwritten = paths.FindAll(path => !walker.Files.TryUseWritten(path));
        if (unwritten.Count == 0)
            _ownFiles.Add(source.Text);

        // After a `cd` to a computed place, a name that the script has not created was sent, or makes the transfer fail.
        var isNamed = folder is not null && !source.Dynamic && GetFirstName(source) != "";
        return unwritten.TrueForAll(path => walker.Files.IsSent(path) || (isNamed && walker.Files.IsInUnknownDirectory(path)));
    }

    /// <summary>The author of a runbook can move data to the files of the run, for its later steps.</summary>
    private bool IsKept(ScriptWalker walker, Transfer transfer, ShellWord destination)
    {
        if (transfer.Syntax.Name == "mc" && GetFirstName(destination) != "" && destination.Text.Contains('/', StringComparison.Ordinal))
            return true;
        if (isTyped)
            return false;
        var isMeant = destination.Text.StartsWith('/') || walker.HasChangedDirectory || step.WorkingDirectory != WorkerPath.Work;
        return IsPending(step, destination.Text)
            || (isMeant && !walker.Resolve(destination).Any(path => StepFolder.IsInCopy(path) || walker.Files.IsInUnknownDirectory(path)));
    }

    private bool IsRemote(ScriptWalker walker, Transfer transfer, ShellWord word)
    {
        if (transfer.Syntax.Name != "mc" || GetFirstName(word) is not { Length: > 0 } alias)
            return transfer.Syntax.IsRemote(word);

        // If both sides start with the same name and that is no alias, both are local.
        var variable = AliasPrefix + alias;
        var isOnBothSides = transfer.Destination is { } last && transfer.Sources.Append(last).All(other => GetFirstName(other) == alias);
        return isOnBothSides || walker.Aliases.Contains(alias) || _cloud.TokenVariable == variable
            || _cloud.Variables.Any(known => known.Key == variable)
            || step.Command.Argv.Concat(folder?.Scripts.Values ?? []).Any(text => text.Contains(variable + "=", StringComparison.Ordinal));
    }

    private string DescribeSource(string subject, Transfer transfer, ShellWord source)
    {
        if (transfer.Doubts.TryGetValue(source, out var option))
            return $"{subject} deletes what its source lacks, and Cavra cannot tell whether the word after {option} is that source. If it is a value, write {option}=VALUE.";
        var remote = transfer.Syntax.Name switch
        {
            "mc" => $"For a remote source, set {AliasPrefix}ALIAS in the command, or use `mc alias set`",
            "rclone" => "Start a remote source with its name, as in \"store:$BUCKET\"",
            _ => "Start a remote source with its scheme, as in \"s3://$BUCKET\"",
        };
        var send = isTyped ? "Send local files with --folder DIR" : "Send local files with `folder`";
        return $"{subject} deletes what its source lacks, and that source, {Describe(source)}, may be an empty directory on the worker. "
            + $"{send} and name them relative to it, or write them in the same script. {remote}.";
    }
}
