using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Privacy;

/// <summary>Selects the places where one command takes in private values. In a runbook, only credential files count.</summary>
/// <param name="privateNames">The variables that may be private, or <see cref="ShellVariable.Any"/>. The command's own are added.</param>
internal sealed partial class PrivateSiteSelector(CompileRequest request, PolicyQuestion question, HashSet<string> privateNames)
{
    // These tell root nothing that they would not tell everyone.
    private static readonly FrozenSet<string> PublicPrograms = WordSet.FromText("""
        (write) : [ basename cd date dirname doas dpkg echo expr false hostname id lsb_release mktemp nproc pgrep pidof printf pwd read seq set sudo
        test tr true uname which whoami
        """);

    private readonly bool _isAdHoc = request.Runbook.RunbookId is AdHocCommand.RunbookId or PlannedUndo.RunbookId;
    private readonly List<int> _selected = [];

    private bool IsPrivileged =>
        question.BecomeUser is not null || (question.HasRootLogin && request.Policy.GetApprovalSettings(request.Profile).ProtectsRootLogins);

    public ImmutableArray<int> Select(string script, ImmutableArray<ValueSite> sites)
    {
        AddSites(script, sites, IsPrivileged);
        return [.. _selected];
    }

    /// <summary>Returns whether a read prints private files or rows. Logs do not count, because people check a change with them.</summary>
    public bool PrintsPrivateData()
    {
        var settings = request.Policy.Settings;
        if (!settings.ShouldAutoApproveReads)
            return false;
        var facts = question.AnalyzeCommand(request.Policy);
        if (facts.Commands.Any(command => SensitiveReadRule.DatabaseClients.Contains(command.Program)))
            return true;
        var printers = facts.Commands.Where(PrintsMoreThanLogs);
        if (settings.ShouldOfferReadGrants && printers.Any(command => IsPrivileged || command.BecomeUser is not null))
            return true;
        return CredentialReadFinder.FindRead(question, facts, request.Policy) is { } read && read != CredentialReadFinder.UnknownFile;
    }

    private static bool PrintsMoreThanLogs(AnalyzedCommand command)
    {
        if (!FileOperandCatalog.IsPrinter(command.Program) || IsPublic(command))
            return false;
        var files = FileOperandCatalog.SplitArguments(command).Operands;
        return files.Count == 0 || !files.TrueForAll(file => LogFileRegex().IsMatch(file.Text));
    }

    [GeneratedRegex(@"\A/var/log/|\.log\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex LogFileRegex();

    private static bool IsPublic(AnalyzedCommand command) => PublicPrograms.Contains(command.Program)
        || (FileOperandCatalog.IsPrinter(command.Program) && !FileOperandCatalog.IsRecursive(command)
            && FileOperandCatalog.SplitArguments(command).Operands.Count == 0);

    /// <summary>An inner shell can report only through its own output, which must not be another program's input.</summary>
    private static bool CanReport(string script, ValueSite inner, ImmutableArray<ValueSite> sites) =>
        !PipeRegex().IsMatch(script.Remove(inner.Start, inner.End - inner.Start))
        && !sites.Any(outer => outer.Start < inner.Start && inner.Start < outer.End);

    [GeneratedRegex(@"(?<!\|)\|(?!\|)|[<>]\(|/dev/(tcp|udp)/", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PipeRegex();

    private static BoundedRegex InputFileRegex => field ??= new(
        @"((?<!<)<\s*|\A(source|\.)\s+)(?<file>[^\s<>&|;()]+)", RegexOptions.ExplicitCapture, limitMs: 5000);

    private static BoundedRegex ReleaseFileRegex => field ??= new(
        @"(source|\.) +/(etc|usr/lib)/(os|lsb)-release\b", RegexOptions.ExplicitCapture, limitMs: 5000);

    private void AddSites(string script, ImmutableArray<ValueSite> sites, bool isPrivileged)
    {
        var block = ShellBlock.Analyze(PromptScript.ToScript(script));
        var readsPrivateInput = new Lazy<bool>(() => IsPrivate(script, isPrivileged, countsChanges: false));
        foreach (var site in sites)
        {
            var count = _selected.Count;
            if (site.Kind == ValueSiteKind.InnerScript && _isAdHoc && CanReport(script, site, sites))
                AddSites(site.Text, site.Inner, isPrivileged || question.RunsAsAnotherUser);
            var isPrivate = site.Kind switch
            {
                ValueSiteKind.InnerScript => _selected.Count > count,
                ValueSiteKind.Read => readsPrivateInput.Value,
                ValueSiteKind.Source when _isAdHoc => !ReleaseFileRegex.IsMatch(site.Text),
                _ => IsPrivate(site.Text, isPrivileged, countsChanges: true),
            };
            if (!isPrivate)
                continue;
            _selected.Add(site.Number);
            privateNames.UnionWith(block.Assigned.Where(entry => entry.Value is null).Select(entry => entry.Key));
            if (site.Kind == ValueSiteKind.Source)
                privateNames.Add(ShellVariable.Any);
        }
    }

    /// <param name="countsChanges">Whether programs that do more than read can supply the value.</param>
    private bool IsPrivate(string code, bool isPrivileged, bool countsChanges)
    {
        if (PromptScript.ListExpandedNames(code).Any(IsPrivateName))
            return true;
        code = ReleaseFileRegex.Replace(code, ":");
        var inputs = string.Concat(InputFileRegex.Matches(code).Select(match => "\ncat " + match.Groups["file"].Value));
        var commands = CommandAnalyzer.Analyze(PromptScript.ToScript(code + inputs), question.IsOnHosts).Commands
            .Where(command => command.Origin != CommandOrigin.StepShell && !IsPublic(command)).ToList();
        if (_isAdHoc && commands.Exists(command => command.Program is "source" or "."))
            return true;
        var settings = request.Policy.Settings;
        if (commands.Count == 0 || !settings.ShouldAutoApproveReads)
            return false;
        if (_isAdHoc && commands.Exists(command => SensitiveReadRule.DatabaseClients.Contains(command.Program)))
            return true;
        var suppliers = commands.Where(command => countsChanges || command.AppearsReadOnly);
        if (_isAdHoc && settings.ShouldOfferReadGrants && suppliers.Any(command => isPrivileged || command.BecomeUser is not null))
            return true;
        return ReadsCredentials(commands);
    }

    private bool IsPrivateName(string name) =>
        !ShellVariableRules.IsMachineSetting(name) && !PrivateValues.IsSetting(name) && privateNames.Overlaps([name, ShellVariable.Any]);

    /// <summary>The whole command supplies the directories and variables that the paths depend on.</summary>
    private bool ReadsCredentials(List<AnalyzedCommand> commands)
    {
        if (commands.Exists(ContainerSecretDetector.ShowsComposeValues) || commands.Exists(ContainerSecretDetector.ReadsKubernetesSecret))
            return _isAdHoc;
        var facts = question.AnalyzeCommand(request.Policy);
        var variants = facts.Commands.Where(other => commands.Exists(own => own.Program == other.Program && own.Arguments.Any(word => word.Dynamic)));
        var directories = facts.Commands.Where(command => command.Program is "cd" or "pushd");
        var read = CredentialReadFinder.FindRead(question, facts with { Commands = [.. directories, .. commands, .. variants] }, request.Policy);
        return read is not null && (_isAdHoc || read != CredentialReadFinder.UnknownFile);
    }
}
