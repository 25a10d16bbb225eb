using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Decides on a step's <c>rollback: auto</c>. It denies commands that evidently cannot be undone, so that the run does not start. The
/// worker's proxy enforces the same limits on every request, whatever the command looks like.
/// </summary>
internal static class AutomaticRollbackRule
{
    private const string AllowedRule = "rollback.auto";
    private const string IrreversibleRule = "rollback.auto-irreversible";

    private static readonly string[] IrreversibleVerbs = ["exec", "attach", "cp", "debug", "drain", "port-forward", "rsh", "rsync"];

    private static readonly string[] UnrecoverableResources =
    [
        "ns", "namespace", "project", "crd", "customresourcedefinition", "pv", "persistentvolume", "pvc", "persistentvolumeclaim",
        "po", "pod", "job", "no", "node", "volumesnapshot", "volumesnapshotcontent",
    ];

    public static PolicyDecision Evaluate(PlannedStep step, CompileRequest request)
    {
        var action = PolicyQuestion.ForStep(step, request.Profile).AnalyzeCommand(request.Policy).Commands
            .Select(FindIrreversibleAction).FirstOrDefault(found => found is not null);
        var hit = action is null
            ? new RuleHit(AllowedRule, "Allowed: the rollback restores only the Kubernetes objects that the step changed.")
            : new RuleHit(IrreversibleRule,
                $"'rollback: auto' cannot undo '{action}'. Write a rollback command instead, or set 'irreversible: true'.");
        var verdict = action is null ? Verdict.Allow : Verdict.Deny;
        return new() { Verdict = verdict, Rules = [hit], Reason = hit.Reason, Revision = request.Policy.DecisionRevision };
    }

    private static string? FindIrreversibleAction(AnalyzedCommand command)
    {
        if (command is not { Program: "kubectl" or "oc", AppearsReadOnly: false, Subcommand.Verb: { Dynamic: false } verb })
            return null;
        if (IrreversibleVerbs.Contains(verb.Text))
            return $"{command.Program} {verb.Text}";
        if (verb.Text != "delete" || command.Subcommand.Operands is not [{ Dynamic: false } target, ..])
            return null;
        // A name with an API group, such as jobs.example.com, may be a custom resource, so it is left to the proxy.
        var resource = target.Text.Split('/')[0].ToLowerInvariant().Split(',')
            .FirstOrDefault(name => UnrecoverableResources.Any(known => name == known || name == known + "s"));
        return resource is null ? null : $"{command.Program} delete {resource}";
    }
}
