using Cavra.Actors.Clouds;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Clouds;

/// <summary>Gives a step on a cloud one of its logins, and refuses what would go wrong after the approval.</summary>
internal sealed class CloudStepPlanner : IChangePlanner
{
    public PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        if (PlannedCloud.From(planned.Target) is not { } cloud)
            return planned;

        var isRead = step.IsPreview || context.Request.HasNoSideEffects(planned) || IsTypedPlan(planned, cloud, context.Request);
        var login = planned.Login ?? (isRead && cloud.HasReadLogin ? TargetLogins.Read : null);
        var unused = planned.WorkerTarget!.Logins.Remove(cloud.GetCredential(login)!);
        planned = planned with { Login = login, Credentials = planned.Credentials.RemoveAll(use => unused.Contains(use.Id)) };

        if (FindLoginProblem(planned, cloud, context) is { } problem)
            context.GetProblems(ApiError.TargetInvalid, TargetReference.Field).Set(planned.Number, problem);
        else if (!TerraformSteps.RunsModule(planned) && new LocalPathRule(planned, context.Request).FindProblem(step.Input?.Text) is { } local)
            context.GetProblems(ApiError.LocalPath, "command").Set(planned.Number, local);
        return planned;
    }

    /// <summary>A runbook's author chooses the login with <c>login: read</c>.</summary>
    private static bool IsTypedPlan(PlannedStep step, PlannedCloud cloud, PlanningRequest request) => request.Intent.UsesCallerPaths
        && request.AnalyzeCommandAndRollback(step).All(facts => TerraformSteps.OnlyPlans(facts, cloud.Programs, request.ShellBuiltins));

    private static string? FindLoginProblem(PlannedStep step, PlannedCloud cloud, PlanningContext context)
    {
        var need = TerraformSteps.RunsModule(step) ? "A plan uses the read login" : "The step has `login: read`";
        if (step.Login == TargetLogins.Read && !cloud.HasReadLogin)
            return $"{need}, but the cloud {cloud.Name} has no read credential or read role.";

        var commands = context.Request.AnalyzeCommandAndRollback(step).SelectMany(facts => facts.Commands);
        if (commands.Any(command => command.Program == "aws" && command.Arguments.Any(word => word.Text.Split('=')[0] == "--profile")))
            return $"Remove --profile. The worker has none of your AWS profiles, and the cloud {cloud.Name} supplies the login.";

        var seconds = Math.Max(step.TimeoutSeconds, step.Rollback?.TimeoutSeconds ?? 0) + step.GraceSeconds;
        if (cloud.GetRole(step.Login) is null || seconds <= cloud.MaxRoleSeconds)
            return null;
        return $"The step can take {Format(seconds)}, but a role session on {cloud.Name} allows only {Format(cloud.MaxRoleSeconds)}. Shorten its timeout.";
    }

    private static string Format(int seconds) => DurationFormat.Format(TimeSpan.FromSeconds(seconds));
}
