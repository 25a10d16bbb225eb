using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Handles <c>POST /api/v1/policy/suggest</c>, which returns the policy entries that a runbook needs. Nothing is saved.</summary>
internal sealed class PolicySuggestionEndpoints(IGrainFactory grains, PolicyDataProvider policy, IClusterFormat format)
{
    private const int MaxReadOnlyCommands = 200;
    private const int MaxCommandLength = 256;
    private const int MaxIdLength = 200;

    public void Map(IEndpointRouteBuilder routes) => routes
        .MapPost(
            "/api/v1/policy/suggest",
            SuggestAsync,
            new RouteDoc("Suggest the minimal policy rules needed to allow a runbook's commands. Nothing is saved")
            {
                ResponseType = typeof(PolicySuggestionResponse),
                Body = new("PolicySuggestionRequest", static body => ReadRequest(body, Actor.ForSystem(new("nobody")))),
                BodyExample = """{"runbook_id":"rb-disk-pressure","environment_profile":"prod-standard"}""",
                ErrorCodes = [ApiError.RunbookNotFound, ApiError.InputsInvalid],
            })
        .RequireAuthorization(AccessPolicies.Admin);

    private static (PlanRequest Request, List<string> ReadOnlyCommands) ReadRequest(JsonBody body, Actor actor) => (
        new PlanRequest
        {
            Actor = actor,
            TicketId = "POLICY-SUGGEST",
            RunbookId = body.ReadName("runbook_id", "The ID of a saved runbook. Required unless draft is set", MaxIdLength),
            Draft = body.ReadString("draft", "The source of an unsaved runbook", RunbookProposal.MaxSourceLength),
            EnvironmentProfile = body.OneOf<EnvironmentProfile>("environment_profile", "The environment profile", required: true) ?? default,
            InputsJson = PlanRequestReader.ReadInputs(body),
        },
        body.ReadNameList(
            "read_only", "Prefixes of the commands to treat as read-only, such as 'ceph status'", MaxReadOnlyCommands, MaxCommandLength) ?? []);

    private async Task SuggestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (request, readOnlyCommands) = ReadRequest(body, AuthenticatedCaller.FromContext(context).Actor);
        if (!body.HasErrors && (request.RunbookId is null) == (request.Draft is null))
            body.Fail("runbook_id", "specify either runbook_id or draft");
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var reply = await grains.GetGrain<IRunbookCatalog>(request.Actor.Tenant.Value).PlanSessionAsync(request);
        if (reply.Plan is not { } plan)
        {
            await ProblemResponseWriter.WriteAsync(context, reply.Problems[0]);
            return;
        }

        var active = policy.GetForTenant(request.Actor.Tenant);
        var suggestion = PolicySuggester.Suggest(plan, active, readOnlyCommands, canLimitArguments: format.Level >= FormatLevel.Eighth);
        var otherProblems = reply.Problems.Select(problem => DescribeRemainingProblem(problem, plan, suggestion.Policy ?? active)).OfType<string>();
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new PolicySuggestionResponse(
            plan.RunbookId, suggestion.Addition, suggestion.Policy?.Text, [.. suggestion.Denials, .. otherProblems, .. suggestion.OpenEntries],
            suggestion.AlsoAllows));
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
/// <param name="RunbookId">The runbook's ID.</param>
/// <param name="Addition">The entries to add, in YAML. Empty if no entry is missing.</param>
/// <param name="Data">The active policy with the entries added, ready to be proposed. Null if no entry is missing.</param>
/// <param name="Problems">
/// The problems that the addition does not solve, such as a deny rule or a missing rollback, and the entries that leave a whole argument open.
/// </param>
/// <param name="AlsoAllows">Everything that the addition allows besides the runbook's own commands.</param>
internal sealed record PolicySuggestionResponse(
    string RunbookId, string Addition, string? Data, ImmutableArray<string> Problems, ImmutableArray<string> AlsoAllows);
