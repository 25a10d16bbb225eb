using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Policy;

/// <summary>Finds the policy entries that a runbook, a page or a command needs. Nothing is saved.</summary>
public sealed class PolicySuggestionService(
    IGrainFactory grains, PolicyDataProvider policy, IInvestigationStore investigations, NotebookService notebooks,
    RunAuthorizer access, RedactionRules redaction)
{
    private const int MaxBlocks = 200;

    public async Task<EditResult<PolicySuggestionResponse>> SuggestAsync(PolicySuggestionSubject subject, CancellationToken cancellationToken)
    {
        var reply = await PlanAsync(subject, cancellationToken);
        if (reply.Plan is not { } plan) return new(null, reply.Problems[0]);
        var active = policy.GetForTenant(subject.Plan.Actor.Tenant);
        var suggestion = PolicySuggester.Suggest(plan, active, [.. subject.ReadOnlyPrefixes]);
        var otherProblems = reply.Problems.Select(problem => DescribeRemainingProblem(problem, plan, suggestion.Policy ?? active)).OfType<string>();
        ImmutableArray<string> problems = [.. suggestion.Denials, .. otherProblems, .. suggestion.OpenEntries];
        return new(new PolicySuggestionResponse(plan.RunbookId, suggestion.Addition, suggestion.Policy?.Text, problems, suggestion.AlsoAllows));
    }

    private async Task<PlanReply> PlanAsync(PolicySuggestionSubject subject, CancellationToken cancellationToken)
    {
        var plan = subject.Plan;
        var command = subject.Command;
        var actor = plan.Actor;
        if (command.Text.Length == 0) return await PlanDocumentAsync(plan, command);
        if (subject.InvestigationId is not { } id) return await PlanAdHocAsync(plan, command);
        if (await investigations.FindByIdAsync(actor.Tenant, new(id), cancellationToken) is not { } stored
            || await access.RefuseIfForeignAsync(actor, stored.Investigation, cancellationToken) is not null)
            return new() { Problems = [Refusal.Create(ApiError.NotFound, "The investigation was not found.")] };
        plan = plan with { EnvironmentProfile = stored.Investigation.EnvironmentProfile };
        command = command.WithDefaultCluster(stored.Investigation.Cluster);
        if (subject.Block is not { } block) return await PlanAdHocAsync(plan, command);
        var attached = await notebooks.AttachBlockAsync(actor, stored, block, command, null, isPreview: true, cancellationToken);
        return attached.Refusal is { } refusal ? new() { Problems = [refusal] } : await PlanAdHocAsync(plan, attached.Item!);
    }

    /// <summary>Plans a runbook, or each block of a page as guided mode would. The steps of a page have the numbers of its blocks.</summary>
    private async Task<PlanReply> PlanDocumentAsync(PlanRequest request, AdHocCommand defaults)
    {
        var whole = await grains.GetGrain<IRunbookCatalog>(request.Actor.Tenant.Value).PlanSessionAsync(request);
        if (whole.Plan is not null || request.Draft is not { } page) return whole;
        var inputs = request.InputsJson.ToDictionary(input => input.Key, input => JsonElement.Parse(input.Value).ToString(), StringComparer.Ordinal);
        if (PageCommandReader.ReadCommands(page, inputs, defaults) is not [_, ..] commands) return whole;
        if (commands.Length > MaxBlocks)
            return new() { Problems = [Refusal.Create(ApiError.ValidationFailed, $"The page has {commands.Length} command blocks. Send at most {MaxBlocks}.")] };
        List<(int Number, PlanReply Reply)> blocks = [];
        foreach (var command in commands) blocks.Add((blocks.Count + 1, await PlanAdHocAsync(request, command)));
        var steps = blocks.SelectMany(b => (b.Reply.Plan?.Steps ?? []).Select(step => step with { Number = b.Number }));
        return new()
        {
            Plan = blocks.Select(b => b.Reply.Plan).OfType<SessionPlan>().FirstOrDefault() is { } first ? first with { Steps = [.. steps] } : null,
            Problems = [.. blocks.SelectMany(b => b.Reply.Problems.Select(p => p with { Detail = $"Block {b.Number}: {p.Detail}" }))],
        };
    }

    private async Task<PlanReply> PlanAdHocAsync(PlanRequest request, AdHocCommand command)
    {
        // The command's arguments become part of the policy text.
        var secret = CommandSecretValidator.CheckForSecrets(command, redaction)
            ?? KubeSecretValidator.CheckField("command", command.Text, archive: null, CancellationToken.None);
        if (secret is not null) return new() { Problems = [secret] };
        var reply = await grains.GetGrain<IRunbookCatalog>(request.Actor.Tenant.Value)
            .PlanSessionAsync(request with { Draft = null, Command = command, InputsJson = request.InputsJson.Clear() });
        // The user supplies the rollback when running the command.
        return reply with { Problems = [.. reply.Problems.Where(problem => problem.Code != ApiError.RollbackRequired)] };
    }

    /// <summary>Describes a problem of the plan that the suggested policy does not solve. Command denials are reported separately.</summary>
    private static string? DescribeRemainingProblem(Refusal problem, SessionPlan plan, PolicyData suggested)
    {
        if (problem.Code == ApiError.PolicyDenied)
            return null;
        if (problem.Code != ApiError.RollbackRequired)
            return problem.Detail;
        var numbers = problem.Extra["step_numbers"].Split(", ").Select(number => int.Parse(number, CultureInfo.InvariantCulture));
        return string.Join(", ", PolicySuggester.FindMutatingSteps(plan, numbers, suggested)) is { Length: > 0 } steps
            ? $"No rollback is defined for step {steps}. Add a rollback, set irreversible: true, or declare the command read-only."
            : null;
    }
}

/// <summary>The runbook, page or command that a suggestion must allow.</summary>
/// <param name="Command">For a runbook or a page, its text is empty, and it gives the default target of the blocks.</param>
/// <param name="Block">The ID of the investigation's notebook block that the command is for.</param>
public sealed record PolicySuggestionSubject(
    PlanRequest Plan, AdHocCommand Command, int? InvestigationId, string? Block, ImmutableArray<string> ReadOnlyPrefixes);

/// <summary>The policy addition that a runbook needs.</summary>
/// <param name="RunbookId">The runbook's ID, or <c>command</c> for a page or a command.</param>
/// <param name="Addition">The entries to add, in YAML. Empty if no entry is missing.</param>
/// <param name="Data">The active policy with the entries added, ready to be proposed. Null if no entry is missing.</param>
/// <param name="Problems">
/// The problems that the addition does not solve, such as a deny rule or a missing rollback, and the entries that leave a whole argument open.
/// </param>
/// <param name="AlsoAllows">Everything that the addition allows besides the runbook's own commands.</param>
public sealed record PolicySuggestionResponse(
    string RunbookId, string Addition, string? Data, ImmutableArray<string> Problems, ImmutableArray<string> AlsoAllows);
