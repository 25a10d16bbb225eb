using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Endpoints.Inputs;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The addresses of contract section Executions.</summary>
internal sealed class ExecutionRoutes(
    CreateExecution create,
    PreviewExecution preview,
    SessionCommands commands,
    ReadExecutions read,
    ReadEvents events,
    EventSockets sockets,
    IInputFileStore files
)
{
    // Who asks says nothing about a body's fields.
    private static readonly Actor Nobody = Actor.System(new("nobody"));
    private static readonly Field[] Filters =
    [
        new("ticket_id", "Only this ticket"),
        new("environment", "Only this environment", Schema: Field.OneOf(WireNames<TargetEnvironment>.All)),
        new("worker_id", "Only on this worker"),
        new("requested_by", "Only from this subject"),
        new("source", "Only what this asked for", Schema: Field.OneOf(WireNames<SessionSource>.All)),
        new("since", "Only made since this time"),
        new("until", "Only made before this time"),
        new("runbook_id", "Only of this runbook"),
        new("parent_id", "Only below this investigation or paused run", Schema: Field.Integer),
        new("host", "Only what ran on this host of the inventory in the last 30 days"),
        new("text", "Only with this text in ticket, id or title of the runbook, or requester"),
    ];
    private static readonly string[] CreateCodes =
    [
        "runbook_not_found", "ticket_busy", "validation_mode_not_allowed", "inputs_invalid", "quorum_unsatisfiable", "runbook_not_derivable",
        "condition_too_costly", "emergency_refused", "environment_profile_not_derivable", "policy_denied", "rollback_required",
        "environment_not_allowed", "unknown_credential", "credential_scope", "hosts_invalid", "idempotency_key_reused", "idempotency_in_progress",
    ];

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        new InputFileRoutes(files).Map(routes);
        var group = routes.MapGroup("/api/v1/executions").WithMetadata(Access.Read);
        Starts(group);
        Commands(group);
        Reads(group);
        routes
            .MapGroup("/ws/executions")
            .WithMetadata(Access.Socket)
            .Get(
                "/{id}",
                sockets.Handle,
                new RouteDoc("Events of a run, live, over WebSocket")
                {
                    Status = 101,
                    Query = [new("last_event_id", "Resume after this event", Schema: Field.Integer)],
                    Codes = ["origin_not_allowed"],
                }
            );
    }

    private void Starts(IEndpointRouteBuilder group)
    {
        group
            .Post(
                "",
                create.Handle,
                new RouteDoc("Start a run")
                {
                    Status = 201,
                    Answer = typeof(SessionView),
                    Body = new("ExecutionRequest", static body => CreateExecution.Read(body, Nobody)),
                    BodyExample = PlanFields.Example,
                    Codes = [.. CreateCodes],
                    Idempotent = true,
                }
            )
            .WithMetadata(Access.Operator);
        group
            .Post(
                "/preview",
                preview.Handle,
                new RouteDoc("What would run, and who must agree; nothing is made")
                {
                    Body = new("PreviewRequest", static body => PreviewExecution.Read(body, Nobody)),
                    BodyExample = PlanFields.Example,
                    Answer = typeof(PreviewSheet),
                    Codes = ["runbook_not_found", "runbook_not_derivable", "environment_profile_not_derivable", "inputs_invalid"],
                }
            )
            .WithMetadata(Access.Plans);
    }

    private void Commands(IEndpointRouteBuilder group)
    {
        Command("approve", SessionCommands.Vote, new("Vote on the gate of a step")
        {
            BodyExample = """{"step_number":2,"approved":true,"notes":"checked the volume"}""",
            Codes =
            [
                "self_approval", "role_not_held", "not_eligible", "no_such_step", "already_decided", "not_awaiting_approval", "digest_mismatch",
                "already_voted", "approval_expired", "already_ended",
            ],
        }).WithMetadata(Access.Vote);
        Command("directive", SessionCommands.Directive, new("Answer a paused run")
        {
            BodyExample = """{"directive":"retry","reason":"the volume is mounted again"}""",
            Codes = ["not_paused", "already_ended"],
        }).WithMetadata(Access.Operator);
        Command("answer", SessionCommands.AnswerStep, new("Answer the question of a manual step, or say that it could not be done")
        {
            BodyExample = """{"step_number":3,"answer":"yes","values":{"host":"web-2"}}""",
            Codes = ["no_question", "no_such_step", "not_eligible", "answer_invalid", "self_approval", "already_ended"],
        }).WithMetadata(Access.Answer);
        Command("pause", SessionCommands.Pause, WithReason("Stop before the next step, and between hosts")).WithMetadata(Access.Operator);
        Command("cancel", SessionCommands.Cancel, WithReason("End now; the running process tree is killed")).WithMetadata(Access.Operator);
        // 202: its commands run afterwards.
        Command("rollback", SessionCommands.RollBack, WithReason("Take back one step, or all that ran in reverse") with { Status = 202 })
            .WithMetadata(Access.Operator);

        IEndpointConventionBuilder Command(string verb, Func<JsonBody, Actor, SessionCommand> read, RouteDoc doc) =>
            group.Post($"/{{id}}/{verb}", context => commands.Run(context, doc.Status, read), doc with
            {
                Answer = typeof(SessionView),
                Body = new($"{char.ToUpperInvariant(verb[0])}{verb[1..]}Request", body => read(body, Nobody)),
                Idempotent = true,
            });
    }

    private static RouteDoc WithReason(string summary) => new(summary) { BodyExample = """{"reason":"wrong volume"}""", Codes = ["already_ended"] };

    private void Reads(IEndpointRouteBuilder group)
    {
        group.Get(
            "",
            read.List,
            new RouteDoc(
                "Runs, newest first. A page that looked for text or several filters may be short and have a cursor: older ones are behind it"
            )
            {
                Answer = typeof(Page<SessionView>),
                Query =
                [
                    new("state", "Only this state", Schema: Field.OneOf(WireNames<SessionState>.All)),
                    .. Filters,
                    new("steps", "false leaves steps and approvals out; progress and failure are always there", Schema: Field.Boolean),
                    .. Field.Page,
                ],
            }
        );
        group.Get(
            "/counts",
            read.Counts,
            new RouteDoc("How many runs are in each state: all that live, and the newest 10,000 that have ended")
            {
                Answer = typeof(SessionCounts),
                Query = [.. Filters],
            }
        );
        group.Get(
            "/histogram",
            read.Histogram,
            new RouteDoc("How many runs were made in each interval of a time, by how they ended. Intervals without any are left out")
            {
                Answer = typeof(SessionHistogram),
                Query =
                [
                    new("state", "Only this state", Schema: Field.OneOf(WireNames<SessionState>.All)),
                    .. Filters,
                    new("interval", "Seconds, at least 60, and at most 1,000 intervals; 3600 when absent", Schema: Field.Integer),
                ],
            }
        );
        group.Get(
            "/{id}",
            read.Get,
            new RouteDoc("A run")
            {
                Answer = typeof(SessionView),
                Query = [new("at", "As it was after this event", Schema: Field.Integer)],
                Codes = ["no_such_event", "session_archived"],
            }
        );
        group.Get("/{id}/why", read.Why, new RouteDoc("Why it does not run") { Answer = typeof(WhyView) });
        group.Get(
            "/{id}/steps/{step}/output",
            read.Output,
            new RouteDoc("A step's output, redacted")
            {
                AnswerType = "text/plain",
                Query =
                [
                    new("stream", "Which one", Schema: Field.OneOf("stdout, stderr, all")),
                    new("host", "Only what this host printed"),
                    new("offset", "First byte", Schema: Field.Integer),
                    new("limit", "Most bytes", Schema: Field.Integer),
                ],
                Codes = ["no_such_step", "no_such_host", "session_archived"],
            }
        );
        group.Get(
            "/{id}/events",
            events.Handle,
            new RouteDoc("Stored events, oldest first; with wait a long poll")
            {
                Query =
                [
                    new("since", "After this event", Schema: Field.Integer),
                    new("limit", "Most events, 1..1000", Schema: Field.Integer),
                    new("wait", "Seconds to wait for the first, 0..25", Schema: Field.Integer),
                ],
                AnswerExample =
                    """{"events":[{"event":"session.created","event_id":1,"session_id":1,"step_number":null,"timestamp":"2026-01-31T12:00:00.000Z","payload":{},"meta":{}}],"next":1,"last_event_seq":1,"end":false}""",
            }
        );
    }
}
