using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The endpoints for runbook proposals. Operators and AI agents propose runbooks, and admins accept or decline them.</summary>
internal sealed class ProposalRoutes(IGrainFactory grains, IProposalStore<RunbookProposal> store, RunbookProposalService service)
    : ProposalRoutesBase<RunbookProposal>(store, service)
{
    private const string Example = """
        {"runbook_id":"rb-example","source":"runbook_id: rb-example\ntitle: Say hello\nsteps:\n  - {name: Hello, command: [echo, hello]}\n","reason":"INC-7 needed it"}
        """;

    private readonly RunbookProposalService _service = service;

    protected override string DecisionSchemaName => "ProposalDecision";

    protected override string DecisionExample => """{"notes":"thank you"}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/runbook-proposals").RequireAuthorization(AccessPolicies.Read);
        MapQueries(group, "List runbook proposals, newest first", "Get a runbook proposal");
        group
            .Post(
                "",
                Propose,
                new RouteDoc("Propose a new runbook or runbook version for admin review")
                {
                    Status = 201,
                    Answer = typeof(RunbookProposal),
                    Body = new("ProposalRequest", static body => Proposed(body)),
                    BodyExample = Example.Trim(),
                    Codes = [ApiError.TooManyProposals],
                }
            )
            .RequireAuthorization(AccessPolicies.Operator);
        MapDecision(group, ProposalState.Accepted, "Accept a runbook proposal and save it as the latest version")
            .RequireAuthorization(AccessPolicies.Admin);
        MapDecision(group, ProposalState.Declined, "Decline a runbook proposal").RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task Propose(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var proposal = Proposed(body);
        if (!body.HasErrors) await Check(body, Caller.Of(context).Actor.Tenant, proposal);
        if (await body.IsGood(context)) await Named.Write(context, await _service.ProposeAsync(Named.AuthorOf(context), proposal));
    }

    private static RunbookProposal Proposed(JsonBody body) => new()
    {
        ProposalId = "prop-" + RandomNumberGenerator.GetHexString(12, lowercase: true),
        RunbookId = body.Name("runbook_id", "The runbook ID", 200, required: true) ?? "",
        Source = body.Text("source", "The runbook source, in YAML", RunbookProposal.MaxSource, required: true) ?? "",
        Reason = body.MaskedText("reason", "The reason for the proposal", MaxReason, required: true) ?? "",
        ProposedBy = "",
        ProposedAt = default,
    };

    private async Task Check(JsonBody body, TenantId tenant, RunbookProposal proposal)
    {
        foreach (var secret in WrittenSecret.Find(proposal.Source).Take(FileProblem.Most)) body.Fail("source", secret.ToString());
        if (body.HasErrors) return;
        foreach (var problem in await grains.GetGrain<IRunbookCatalog>(tenant.Value).Validate(proposal.Source, "application/yaml"))
            body.Fail(
                "source",
                $"line {problem.Line}, column {problem.Column}: {(problem.Path.Length > 0 ? problem.Path + ": " : "")}{problem.Message}"
            );
        if (
            !body.HasErrors
            && RunbookLoader.IdOf(proposal.Source) is { } id
            && id != proposal.RunbookId
        )
            body.Fail("runbook_id", $"does not match the ID in the runbook source ({id})");
    }
}
