using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Privacy;

/// <summary>Selects the places where one command takes in private values.</summary>
/// <param name="privateNames">The variables that may be private, or <see cref="ShellVariable.Any"/>. The command's own are added.</param>
/// <param name="sharesVariables">Whether later steps get the command's variables. For other steps of a runbook, only credential files count.</param>
internal sealed partial class PrivateSiteSelector(CompileRequest request, PolicyQuestion question, HashSet<string> privateNames, bool sharesVariables)
{
    private readonly bool _isAdHoc = request.Runbook.RunbookId is AdHocCommand.RunbookId or PlannedUndo.RunbookId;
    private readonly List<int> _selected = [];

    public ImmutableArray<int> Select(string script, ImmutableArray<ValueSite> sites)
    {
        AddSites(script, sites, PrivateOutputRule.IsPrivileged(question, request.Policy));
        return [.. _selected];
    }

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
            .Where(command => command.Origin != CommandOrigin.StepShell && !PrivateOutputRule.IsPublic(command)).ToList();
        if (_isAdHoc && commands.Exists(command => command.Program is "source" or "."))
            return true;
        if (commands.Count == 0)
            return false;
        var passesValuesOn = _isAdHoc || sharesVariables;
        if (passesValuesOn && commands.Exists(command => SensitiveReadRule.DatabaseClients.Contains(command.Program)))
            return true;
        var suppliers = commands.Where(command => countsChanges || command.AppearsReadOnly);
        if (passesValuesOn && suppliers.Any(command => isPrivileged || command.BecomeUser is not null))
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
