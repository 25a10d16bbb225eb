using System.Security.Cryptography;
using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The endpoints for runbook proposals. Operators and AI agents propose runbooks, and admins accept or decline them.</summary>
internal sealed class RunbookProposalEndpoints(
    IGrainFactory grains, IProposalStore<RunbookProposal> store, RunbookProposalService service, AccessMapProvider access,
    ProposedRunbookAuthorizer authorizer)
    : ProposalEndpointsBase<RunbookProposal>(store, service)
{
    private const string ExampleBody = """
        {"runbook_id":"rb-example","source":"runbook_id: rb-example\ntitle: Say hello\nsteps:\n  - {name: Hello, command: [echo, hello]}\n","reason":"INC-7 needed it"}
        """;

    private readonly RunbookProposalService _service = service;

    protected override string DecisionSchemaName => "ProposalDecision";

    protected override string DecisionExample => """{"notes":"thank you"}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/runbook-proposals").RequireAuthorization(AccessPolicies.Read);
        MapReadEndpoints(group, "List runbook proposals, newest first", "Get a runbook proposal");
        group
            .MapPost(
                "",
                ProposeRunbookAsync,
                new RouteDoc("Propose a new runbook or runbook version for admin review")
                {
                    Status = 201,
                    ResponseType = typeof(RunbookProposal),
                    Body = new("ProposalRequest", static body => ReadProposal(body)),
                    BodyExample = ExampleBody.Trim(),
                    ErrorCodes = [ApiError.TooManyProposals],
                }
            )
            .RequireAuthorization(AccessPolicies.Operator);
        MapDecisionEndpoint(group, ProposalState.Accepted, "Accept a runbook proposal and save it as the latest version")
            .RequireAuthorization(AccessPolicies.Admin);
        MapDecisionEndpoint(group, ProposalState.Declined, "Decline a runbook proposal").RequireAuthorization(AccessPolicies.Admin);
    }

    protected override async ValueTask<ImmutableArray<RunbookProposal>> FilterAsync(Actor actor, ImmutableArray<RunbookProposal> proposals)
    {
        var map = await access.GetMapAsync(actor.Tenant);
        return proposals.RemoveAll(proposal => !authorizer.CanRead(map, actor, proposal));
    }

    private async Task ProposeRunbookAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var proposal = ReadProposal(body);
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var map = await access.GetMapAsync(actor.Tenant);
        var scope = AccessScope.ForRunbook(proposal.RunbookId);
        if (!map.CanReadDefinition(actor, scope))
        {
            await ProblemResponseWriter.WriteAsync(context, map.Check(actor, AccessPermission.View, scope)!);
            return;
        }

        if (!body.HasErrors) await ValidateProposedRunbookAsync(body, actor.Tenant, proposal);
        if (await body.ValidateOrWriteProblemAsync(context))
            await NamedResourceHelper.WriteEditResultAsync(
                context, await _service.ProposeRunbookAsync(NamedResourceHelper.GetAuthor(context), proposal));
    }

    private static RunbookProposal ReadProposal(JsonBody body) => new()
    {
        ProposalId = "prop-" + RandomNumberGenerator.GetHexString(12, lowercase: true),
        RunbookId = RunbookIds.Normalize(body.ReadName("runbook_id", "The runbook ID", 200, required: true)) ?? "",
        Source = body.ReadString("source", "The runbook source, in YAML or Markdown", RunbookProposal.MaxSourceLength, required: true) ?? "",
        Reason = body.ReadMaskedString("reason", "The reason for the proposal", MaxReasonLength, required: true) ?? "",
        ProposedBy = "",
        ProposedAt = default,
    };

    private async Task ValidateProposedRunbookAsync(JsonBody body, TenantId tenant, RunbookProposal proposal)
    {
        foreach (var secret in HardcodedSecretFinding.FindSecrets(proposal.Source).Take(FileProblem.MaxPerCommit))
            body.Fail("source", secret.ToString());
        if (body.HasErrors) return;
        foreach (var problem in await grains.GetGrain<IRunbookCatalog>(tenant.Value).ValidateRunbookAsync(proposal.Source, "application/yaml"))
            body.Fail(
                "source",
                $"line {problem.Line}, column {problem.Column}: {(problem.Path.Length > 0 ? problem.Path + ": " : "")}{problem.Message}"
            );
        if (
            !body.HasErrors
            && RunbookLoader.ReadRunbookId(proposal.Source) is { } id
            && id != proposal.RunbookId
        )
            body.Fail("runbook_id", $"does not match the ID in the runbook source ({id})");
    }
}
