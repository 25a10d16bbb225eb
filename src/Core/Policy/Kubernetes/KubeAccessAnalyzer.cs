using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Kubernetes;

/// <summary>
/// Finds commands that only read their Kubernetes cluster although their step is not read-only, such as <c>kubectl get -f app.yaml &gt; out</c>.
/// Policy treats their kubectl calls as reads, so the proxy must not allow them to make changes or read Secrets.
/// </summary>
public static class KubeAccessAnalyzer
{
    private static readonly string[] FilePrograms =
        ["(write)", "tee", "touch", "mkdir", "mktemp", "cp", "mv", "ln", "chmod", "rm", "rmdir", "gzip", "gunzip", "xz"];

    /// <summary>Returns whether the proxy must be read-only for the step's command or for its rollback command.</summary>
    public static bool IsLimitedToReads(PlannedStep step, bool isRollback)
    {
        if (step.EnforceReadOnly)
            return true;
        if (EnvironmentProfileCatalog.FindByName(step.SandboxProfile) is not { } rules
            || (isRollback ? PolicyQuestion.ForRollback(step, rules.Profile) : PolicyQuestion.ForStep(step, rules.Profile)) is not { } question)
            return false;
        var facts = question.AnalyzeCommand();
        var calls = facts.Commands.Where(command => command.Program is "kubectl" or "oc" or "helm").ToList();
        if (calls.Count == 0 || !calls.TrueForAll(call => call.AppearsReadOnly))
            return false;
        if (facts.Opaque.Count == 0 && facts.Commands.All(IsUnableToChangeCluster))
            return true;
        // Another program may need to change the cluster. Allow that, unless a call passed the allow list only because the proxy is read-only.
        return rules.AllowListOnly && calls.Exists(call => !ReadOnlyCommandCatalog.AppearsReadOnly(call.Program, call.Arguments, out _));
    }

    private static bool IsUnableToChangeCluster(AnalyzedCommand command) =>
        command is { AppearsReadOnly: true } or { Origin: CommandOrigin.StepShell } or { IsFunction: true } || FilePrograms.Contains(command.Program)
        || (command.Origin == CommandOrigin.Script && PolicyData.Default.ShellBuiltins.Contains(command.Path));
}
