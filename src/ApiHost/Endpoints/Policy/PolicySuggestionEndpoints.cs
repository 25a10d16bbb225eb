using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
    RunAuthorizer access,
    RedactionRules redaction)
{
    private const int MaxBlocks = 200;

    public void Map(IEndpointRouteBuilder routes) => routes
        .MapPost(
            "/api/v1/policy/suggest",
            SuggestAsync,
            new RouteDoc("Suggest the minimal policy rules needed to allow a runbook, a Markdown page or a command. Nothing is saved")
            {
                ResponseType = typeof(PolicySuggestionResponse),
                Body = new("PolicySuggestionRequest", static body => PolicySuggestionRequest.Read(body, Actor.ForSystem(new("nobody")))),
                BodyExample = """{"runbook_id":"rb-disk-pressure","environment_profile":"prod-standard"}""",
                ErrorCodes = [ApiError.RunbookNotFound, ApiError.InputsInvalid, ApiError.SecretInCommand],
            })
        .RequireAuthorization(AccessPolicies.Admin);

    private async Task SuggestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var request = PolicySuggestionRequest.Read(body, AuthenticatedCaller.FromContext(context).Actor);
        request.ValidateSubject(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var reply = request.Command.Text.Length > 0 ? await PlanCommandAsync(request, context.RequestAborted) : await PlanDocumentAsync(request);
        if (reply.Plan is not { } plan)
        {
            await ProblemResponseWriter.WriteAsync(context, reply.Problems[0]);
            return;
        }

        var active = policy.GetForTenant(request.Plan.Actor.Tenant);
        var suggestion = PolicySuggester.Suggest(plan, active, request.ReadOnlyCommands);
        var otherProblems = reply.Problems.Select(problem => DescribeRemainingProblem(problem, plan, suggestion.Policy ?? active)).OfType<string>();
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new PolicySuggestionResponse(
            plan.RunbookId, suggestion.Addition, suggestion.Policy?.Text, [.. suggestion.Denials, .. otherProblems, .. suggestion.OpenEntries],
            suggestion.AlsoAllows));
    }

    private async Task<PlanReply> PlanCommandAsync(PolicySuggestionRequest request, CancellationToken cancellationToken)
    {
        if (request.InvestigationId is not { } id) return await PlanAdHocAsync(request.Plan, request.Command);
        var actor = request.Plan.Actor;
        if (await investigations.FindByIdAsync(actor.Tenant, new(id), cancellationToken) is not { } stored
            || await access.RefuseIfForeignAsync(actor, stored.Investigation, cancellationToken) is not null)
            return new() { Problems = [Refusal.Create(ApiError.NotFound, "The investigation was not found.")] };
        var command = request.Command.WithDefaultCluster(stored.Investigation.Cluster);
        var prepared = request.BlockId is { } block
            ? await notebooks.AttachBlockAsync(actor, stored, block, command, null, isPreview: true, cancellationToken)
            : new(command);
        return prepared.Refusal is { } refusal
            ? new() { Problems = [refusal] }
            : await PlanAdHocAsync(request.Plan with { EnvironmentProfile = stored.Investigation.EnvironmentProfile }, prepared.Item!);
    }

    /// <summary>Plans a runbook, or each block of a page as guided mode would. The steps of a page have the numbers of its blocks.</summary>
    private async Task<PlanReply> PlanDocumentAsync(PolicySuggestionRequest request)
    {
        var whole = await grains.GetGrain<IRunbookCatalog>(request.Plan.Actor.Tenant.Value).PlanSessionAsync(request.Plan);
        if (whole.Plan is not null || request.Plan.Draft is not { } page
            || PageCommandReader.ReadCommands(page, request.GetTextInputs(), request.Command) is not [_, ..] commands)
            return whole;
        if (commands.Length > MaxBlocks)
            return new() { Problems = [Refusal.Create(ApiError.ValidationFailed, $"The page has {commands.Length} command blocks. Send at most {MaxBlocks}.")] };
        List<(int Number, PlanReply Reply)> blocks = [];
        foreach (var command in commands) blocks.Add((blocks.Count + 1, await PlanAdHocAsync(request.Plan, command)));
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
