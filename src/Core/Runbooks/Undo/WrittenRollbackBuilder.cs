using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Undo;

/// <summary>Turns the written rollback of a finished step into a step of an undo, which the current policy checks like any other.</summary>
internal static class WrittenRollbackBuilder
{
    /// <summary>Returns why the rollback cannot run outside its own run, or null.</summary>
    public static string? FindProblem(PlannedStep step) => step switch
    {
        { Rollback.Ask: not null } => "its rollback is a manual task",
        _ when !PipedInput.SelectFiles(step, isRollback: true).IsEmpty => "its rollback needs the files of its run",
        { Writable.IsEmpty: false } or { Services.IsDefaultOrEmpty: false } => "its rollback must run on the same worker",
        { HasOutsideState: true, Terminal: { Sources.IsEmpty: false } or { State.IsDefaultOrEmpty: false } } =>
            "its rollback needs the shell variables of its run",
        { Template.Rollback: not null, HostValues.IsDefaultOrEmpty: false } => "its rollback differs between hosts",
        _ when InputTemplateParser.GetReferencedNames(step.Rollback!.Command.Argv).Any() => "a value in its rollback looks like a template",
        _ => null,
    };

    /// <summary>Returns the step's credentials without the logins to its targets, which the new plan looks up again.</summary>
    public static ImmutableArray<CredentialUse> ListDeclaredCredentials(PlannedStep step)
    {
        var logins = TargetKinds.DescribeAccess(step).Logins.ToHashSet(StringComparer.Ordinal);
        return step.Credentials.RemoveAll(credential => credential is { Env: null, PathEnv: null } && logins.Contains(credential.Id));
    }

    public static RunbookStep AddCommand(RunbookStep undo, UndoPart part)
    {
        var step = part.Steps[0];
        var rollback = step.Rollback!;
        undo = undo with
        {
            Undo = null,
            RollbackOf = part.Undo.ListRuns()[0],
            Command = rollback.Command,
            Timeout = TimeSpan.FromSeconds(rollback.TimeoutSeconds),
            Become = rollback.Become,
            Connector = step.Connector ?? StepConnectorRegistry.Default,
            Cwd = step.WorkingDirectory,
            Hosts = part.Hosts,
            Network = step.Network,
            Credentials = [.. step.Credentials.Select(ToStepCredential)],
        };
        return TargetKinds.FindForStep(step)?.AddRollbackTarget(undo, step) ?? undo;
    }

    private static StepCredential ToStepCredential(CredentialUse use) =>
        new(use.Id, use.Env, TimeSpan.FromSeconds(use.TtlSeconds)) { PathEnv = use.PathEnv, SealedValue = use.SealedValue };
}
