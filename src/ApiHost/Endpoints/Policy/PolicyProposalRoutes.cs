using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Changes of policy: one admin proposes them, another one accepts or declines.</summary>
internal sealed class PolicyProposalRoutes(
    IPolicyProposals proposals,
    PolicyProposer proposer,
    PolicyDataSource policy,
    IRegistryDirectory<AcceptedPolicy> accepted,
    IClusterFormat format,
    TimeProvider time)
{
    private const int MaxReason = 2000;

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy/proposals").WithMetadata(Access.Oversight);
        group.Get("", List, new RouteDoc("Proposed changes of policy without their texts, the newest first")
        {
            Answer = typeof(Page<PolicyProposal>),
            Query = [new("state", "Only in this state", Schema: Field.OneOf(WireNames<ProposalState>.All)), .. Field.Page],
        });
        group.Get("/{id}", Show, new RouteDoc("A proposed change of policy: its text, and the one that it replaces")
        {
            Answer = typeof(PolicyProposal),
        });
        group
            .Post(
                "",
                Propose,
                new RouteDoc("Propose a policy to the other admins; the one in force stays until one of them accepts it")
                {
                    Status = 201,
                    Answer = typeof(PolicyProposal),
                    Body = new("PolicyProposalRequest", static body => Proposed(body)),
                    BodyExample = """{"data":"version: 1\n...","reason":"payments asked for two people"}""",
                    Codes = ["policy_in_file", "too_many_proposals"],
                }
            )
            .WithMetadata(Access.Admin);
        group
            .Post("/{id}/accept", c => Decide(c, ProposalState.Accepted), Decision("Bring a proposed policy into force on every host", "policy_changed"))
            .WithMetadata(Access.AdminInPerson);
        group
            .Post("/{id}/decline", c => Decide(c, ProposalState.Declined), Decision("Put a proposed policy aside; also one's own"))
            .WithMetadata(Access.Admin);
    }

    private static RouteDoc Decision(string summary, params string[] codes) => new(summary)
    {
        Answer = typeof(PolicyProposal),
        Body = new("PolicyDecisionNotes", static body => Notes(body)),
        BodyExample = """{"notes":"as agreed"}""",
        Codes = ["proposal_decided", .. codes.Length == 0 ? codes : [.. codes, "self_confirm", "policy_in_file", "cluster_upgrading"]],
    };

    private static (string Data, string Reason) Proposed(JsonBody body) => (
        body.Text("data", "The policy's text", PolicyData.MaxBytes, required: true) ?? "",
        body.MaskedText("reason", "Why it is needed", MaxReason, required: true) ?? "");

    private static string? Notes(JsonBody body) => body.MaskedText("notes", "What the proposer should know", MaxReason);

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (state, limit, cursor) = (query.OneOf<ProposalState>("state"), query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        await Paging.Answer(context, () => proposals.List(Caller.Of(context).Actor.Tenant, state, limit, cursor, context.RequestAborted));
    }

    private async Task Show(HttpContext context)
    {
        if (await Find(context) is { } proposal) await Answer.Json(context, StatusCodes.Status200OK, proposal);
    }

    private async Task Propose(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (text, reason) = Proposed(body);
        var proposed = body.HasErrors ? null : PolicyReview.Load(text, body);
        var actor = Caller.ActorOf(context);
        var current = policy.Of(actor.Tenant);
        if (proposed?.Revision == current.Revision) body.Fail("data", "is what is in force already");
        if (!await body.IsGood(context) || await IsInFile(context)) return;
        var trace = RequestTrace.Of(context).TraceId;
        if (await proposer.Propose(actor, proposed!, reason, trace, onlyNews: false, context.RequestAborted) is { } proposal)
            await Answer.Json(context, StatusCodes.Status201Created, proposal with { Data = null, Former = null });
        else
            await ProblemAnswer.Write(context, "too_many_proposals", $"{PolicyProposal.MaxOpen} proposals wait for an admin already.");
    }

    private async Task Decide(HttpContext context, ProposalState state)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var notes = Notes(body);
        if (!await body.IsGood(context) || await Find(context) is not { } proposal) return;
        var actor = Caller.ActorOf(context);
        if (proposal.State != ProposalState.Open)
        {
            await Decided(context);
            return;
        }

        if (state == ProposalState.Accepted && await IsRefused(context, actor, proposal)) return;
        var now = time.GetUtcNow();
        var decided = proposal with { State = state, DecidedBy = actor.Subject, DecidedAt = now, Notes = notes };
        var action = state == ProposalState.Accepted ? "policy.accept" : "policy.decline";
        var isKept = await proposals.Decide(decided, Entry(context, actor, action, proposal, now));
        if (state == ProposalState.Accepted) await accepted.Refresh(CancellationToken.None);
        if (isKept) await Answer.Json(context, StatusCodes.Status200OK, decided with { Data = null, Former = null });
        else if (await Find(context) is { State: ProposalState.Open }) await Changed(context);
        else await Decided(context);
    }

    private async Task<bool> IsRefused(HttpContext context, Actor actor, PolicyProposal proposal)
    {
        if (actor.Person == proposal.ProposedFor)
            await ProblemAnswer.Write(context, "self_confirm", "Another admin has to accept it.");
        else if (proposal.SourceEditors is { } editors && (editors.Contains(actor.Person) || editors.Contains(actor.Subject)))
            await ProblemAnswer.Write(
                context,
                "self_confirm",
                $"You created or changed the source {proposal.GetSourceName()}, so you cannot accept its proposals. Ask an admin other than "
                    + $"{string.Join(", ", editors)}, or propose the same text with `cavra policy propose` and have another admin accept it.");
        else if (format.Level < FormatLevel.Fourth)
            await ProblemAnswer.Write(
                context, "cluster_upgrading", "Hosts of an earlier release are still there, which would not follow it; see GET /api/v1/cluster.");
        else if (!await IsInFile(context))
        {
            if (proposal.Replaces == policy.Of(actor.Tenant).Revision) return false;
            await Changed(context);
        }

        return true;
    }

    private async Task<bool> IsInFile(HttpContext context)
    {
        if (policy.File is not { } file) return false;
        await ProblemAnswer.Write(context, "policy_in_file", $"This installation keeps its policy in the file {file}: change it there.");
        return true;
    }

    private static Task Changed(HttpContext context) =>
        ProblemAnswer.Write(context, "policy_changed", "Another policy came into force since this one was proposed: propose the change again.");

    private static Task Decided(HttpContext context) => ProblemAnswer.Write(context, "proposal_decided", "Somebody has decided about it already.");

    private async Task<PolicyProposal?> Find(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] as string ?? "";
        var proposal = await proposals.Find(Caller.Of(context).Actor.Tenant, id, context.RequestAborted);
        if (proposal is null) await ProblemAnswer.Write(context, "not_found", "There is no such proposal.");
        return proposal;
    }

    private static AuditEntry Entry(HttpContext context, Actor actor, string action, PolicyProposal proposal, DateTimeOffset now) => new(
        now, actor.Subject, actor.Tenant, action, proposal.ProposalId, "ok", actor.Ip, RequestTrace.Of(context).TraceId,
        $"{proposal.Replaces[..12]} -> {proposal.Revision[..12]}");
}
