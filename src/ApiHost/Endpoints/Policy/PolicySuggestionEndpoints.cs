using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Handles <c>POST /api/v1/policy/suggest</c>, which returns the policy entries that commands need. Nothing is saved.</summary>
internal sealed class PolicySuggestionEndpoints(
    IGrainFactory grains, PolicyDataProvider policy, IInvestigationStore investigations, NotebookService notebooks,
    RunAuthorizer access, RedactionRules redaction)
{
    private const int MaxBlocks = 200;

    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/api/v1/policy/suggest", SuggestAsync)
        .WithSummary("Suggest the minimal policy rules needed to allow a runbook, a Markdown page or a command. Nothing is saved")
        .WithRequestExample("""{"runbook_id":"rb-disk-pressure","environment_profile":"prod-standard"}""")
        .ProducesErrors(ApiError.RunbookNotFound, ApiError.InputsInvalid, ApiError.SecretInCommand)
        .RequireAuthorization(AccessPolicies.Admin);

    private async Task<ApiResult<PolicySuggestionResponse>> SuggestAsync(
        PolicySuggestionRequest request, RequestErrors errors, ApiCaller caller, CancellationToken token)
    {
        if (!errors.HasErrors) request.CheckSubject(errors);
        if (errors.HasErrors) return errors.ToRefusal();
        var reply = await PlanAsync(request, caller.Actor, token);
        if (reply.Plan is not { } plan) return reply.Problems[0];
        var active = policy.GetForTenant(caller.Tenant);
        var suggestion = PolicySuggester.Suggest(plan, active, [.. request.ReadOnly]);
        var otherProblems = reply.Problems.Select(problem => DescribeRemainingProblem(problem, plan, suggestion.Policy ?? active)).OfType<string>();
        return new PolicySuggestionResponse(
            plan.RunbookId, suggestion.Addition, suggestion.Policy?.Text, [.. suggestion.Denials, .. otherProblems, .. suggestion.OpenEntries],
            suggestion.AlsoAllows);
    }

    private async Task<PlanReply> PlanAsync(PolicySuggestionRequest request, Actor actor, CancellationToken cancellationToken)
    {
        var plan = request.ToPlanRequest(actor);
        var command = request.ToCommand();
        if (command.Text.Length == 0) return await PlanDocumentAsync(plan, command);
        if (request.InvestigationId is not { } id) return await PlanAdHocAsync(plan, command);
        if (await investigations.FindByIdAsync(actor.Tenant, new(id), cancellationToken) is not { } stored
            || await access.RefuseIfForeignAsync(actor, stored.Investigation, cancellationToken) is not null)
            return new() { Problems = [Refusal.Create(ApiError.NotFound, "The investigation was not found.")] };
        plan = plan with { EnvironmentProfile = stored.Investigation.EnvironmentProfile };
        command = command.WithDefaultCluster(stored.Investigation.Cluster);
        if (request.Block is not { } block) return await PlanAdHocAsync(plan, command);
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
        // Whoever runs the command gives its rollback then.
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

/// <summary>The policy addition that a runbook needs.</summary>
/// <param name="RunbookId">The runbook's ID, or <c>command</c> for a page or a command.</param>
/// <param name="Addition">The entries to add, in YAML. Empty if no entry is missing.</param>
/// <param name="Data">The active policy with the entries added, ready to be proposed. Null if no entry is missing.</param>
/// <param name="Problems">
/// The problems that the addition does not solve, such as a deny rule or a missing rollback, and the entries that leave a whole argument open.
/// </param>
/// <param name="AlsoAllows">Everything that the addition allows besides the runbook's own commands.</param>
internal sealed record PolicySuggestionResponse(
    string RunbookId, string Addition, string? Data, ImmutableArray<string> Problems, ImmutableArray<string> AlsoAllows);
