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

/// <summary>Maps the <c>/api/v1/executions</c> routes and the session event WebSocket to their handlers.</summary>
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
    // Used only to generate OpenAPI body schemas, which do not depend on the caller.
    private static readonly Actor Nobody = Actor.System(new("nobody"));
    private static readonly Field[] Filters =
    [
        new("ticket_id", "Filter by ticket ID"),
        new("environment", "Filter by environment", Schema: Field.OneOf(WireNames<TargetEnvironment>.All)),
        new("worker_id", "Filter by worker"),
        new("requested_by", "Filter by requester"),
        new("source", "Filter by what triggered the run", Schema: Field.OneOf(WireNames<SessionSource>.All)),
        new("since", "Include only runs created at or after this time"),
        new("until", "Include only runs created before this time"),
        new("runbook_id", "Filter by runbook ID"),
        new("parent_id", "Filter by parent investigation or paused run", Schema: Field.Integer),
        new("host", "Include only runs that targeted this inventory host in the last 30 days"),
        new("text", "Search the ticket, runbook ID, runbook title and requester for this text"),
    ];
    private static readonly ApiError[] CreateCodes =
    [
        ApiError.RunbookNotFound, ApiError.TicketBusy, ApiError.ValidationModeNotAllowed, ApiError.InputsInvalid, ApiError.QuorumUnsatisfiable,
        ApiError.RunbookNotDerivable,
        ApiError.ConditionTooCostly, ApiError.EmergencyRefused, ApiError.EnvironmentProfileNotDerivable, ApiError.PolicyDenied,
        ApiError.RollbackRequired,
        ApiError.EnvironmentNotAllowed, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.HostsInvalid,
        ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress,
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        new InputFileRoutes(files).Map(routes);
        var group = routes.MapGroup("/api/v1/executions").RequireAuthorization(AccessPolicies.Read);
        Starts(group);
        Commands(group);
        Reads(group);
        routes
            .MapGroup("/ws/executions")
            .WithMetadata(new AuthenticatesAfterUpgrade())
            .Get(
                "/{id}",
                sockets.Handle,
                new RouteDoc("Stream a run's events over WebSocket")
                {
                    Status = 101,
                    Query = [new("last_event_id", "Resume after this event ID", Schema: Field.Integer)],
                    Codes = [ApiError.OriginNotAllowed],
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
            .RequireAuthorization(AccessPolicies.Operator);
        group
            .Post(
                "/preview",
                preview.Handle,
                new RouteDoc("Preview a run's steps and required approvals without starting it")
                {
                    Body = new("PreviewRequest", static body => PreviewExecution.Read(body, Nobody)),
                    BodyExample = PlanFields.Example,
                    Answer = typeof(PreviewSheet),
                    Codes =
                    [
                        ApiError.RunbookNotFound, ApiError.RunbookNotDerivable, ApiError.EnvironmentProfileNotDerivable, ApiError.InputsInvalid,
                    ],
                }
            )
            .RequireAuthorization(AccessPolicies.Plans);
    }

    private void Commands(IEndpointRouteBuilder group)
    {
        Command("approve", SessionCommands.Vote, new("Approve or reject a step")
        {
            BodyExample = """{"step_number":2,"approved":true,"notes":"checked the volume"}""",
            Codes =
            [
                ApiError.SelfApproval, ApiError.RoleNotHeld, ApiError.NotEligible, ApiError.NoSuchStep, ApiError.AlreadyDecided,
                ApiError.NotAwaitingApproval, ApiError.DigestMismatch,
                ApiError.AlreadyVoted, ApiError.ApprovalExpired, ApiError.AlreadyEnded,
            ],
        }).RequireAuthorization(AccessPolicies.Vote);
        Command("directive", SessionCommands.Directive, new("Resume, retry, roll back or cancel a paused run")
        {
            BodyExample = """{"directive":"retry","reason":"the volume is mounted again"}""",
            Codes = [ApiError.NotPaused, ApiError.AlreadyEnded],
        }).RequireAuthorization(AccessPolicies.Operator);
        Command("answer", SessionCommands.AnswerStep, new("Answer a manual step, or mark it as failed")
        {
            BodyExample = """{"step_number":3,"answer":"yes","values":{"host":"web-2"}}""",
            Codes =
            [
                ApiError.NoQuestion, ApiError.NoSuchStep, ApiError.NotEligible, ApiError.AnswerInvalid, ApiError.SelfApproval,
                ApiError.AlreadyEnded,
            ],
        }).RequireAuthorization(AccessPolicies.Answer);
        Command("pause", SessionCommands.Pause, WithReason("Pause a run before its next step or host")).RequireAuthorization(AccessPolicies.Operator);
        Command("cancel", SessionCommands.Cancel, WithReason("Cancel a run. Any running processes are killed"))
            .RequireAuthorization(AccessPolicies.Operator);
        // Responds with 202 because the rollback commands run after the response is sent.
        Command("rollback", SessionCommands.RollBack, WithReason("Roll back one step, or all executed steps in reverse order") with { Status = 202 })
            .RequireAuthorization(AccessPolicies.Operator);

        IEndpointConventionBuilder Command(string verb, Func<JsonBody, Actor, SessionCommand> read, RouteDoc doc) =>
            group.Post($"/{{id}}/{verb}", context => commands.Run(context, doc.Status, read), doc with
            {
                Answer = typeof(SessionView),
                Body = new($"{char.ToUpperInvariant(verb[0])}{verb[1..]}Request", body => read(body, Nobody)),
                Idempotent = true,
            });
    }

    private static RouteDoc WithReason(string summary) =>
        new(summary) { BodyExample = """{"reason":"wrong volume"}""", Codes = [ApiError.AlreadyEnded] };

    private void Reads(IEndpointRouteBuilder group)
    {
        group.Get(
            "",
            read.List,
            new RouteDoc(
                "List runs, newest first. With a text search or several filters, a page can be short even when more pages follow"
            )
            {
                Answer = typeof(Page<SessionView>),
                Query =
                [
                    new("state", "Filter by state", Schema: Field.OneOf(WireNames<SessionState>.All)),
                    .. Filters,
                    new("steps", "Set to false to omit steps and approvals. Progress and failure details are always included", Schema: Field.Boolean),
                    .. Field.Page,
                ],
            }
        );
        group.Get(
            "/counts",
            read.Counts,
            new RouteDoc("Count runs by state. The counts cover all active runs and the 10,000 most recent finished runs")
            {
                Answer = typeof(SessionCounts),
                Query = [.. Filters],
            }
        );
        group.Get(
            "/histogram",
            read.Histogram,
            new RouteDoc("Count runs per time interval, grouped by outcome. Empty intervals are omitted")
            {
                Answer = typeof(SessionHistogram),
                Query =
                [
                    new("state", "Filter by state", Schema: Field.OneOf(WireNames<SessionState>.All)),
                    .. Filters,
                    new("interval", "Interval length in seconds, at least 60 (default: 3600). The time range can span at most 1,000 intervals",
                        Schema: Field.Integer),
                ],
            }
        );
        group.Get(
            "/{id}",
            read.Get,
            new RouteDoc("Get a run")
            {
                Answer = typeof(SessionView),
                Query = [new("at", "Return the state of the run as of this event", Schema: Field.Integer)],
                Codes = [ApiError.NoSuchEvent, ApiError.SessionArchived],
            }
        );
        group.Get("/{id}/why", read.Why, new RouteDoc("Explain why a run is blocked") { Answer = typeof(WhyView) });
        group.Get(
            "/{id}/steps/{step}/output",
            read.Output,
            new RouteDoc("Get a step's redacted output")
            {
                AnswerType = "text/plain",
                Query =
                [
                    new("stream", "The output stream to return", Schema: Field.OneOf("stdout, stderr, all")),
                    new("host", "Return only the output from this host"),
                    new("offset", "The byte offset to start from", Schema: Field.Integer),
                    new("limit", "Maximum number of bytes to return", Schema: Field.Integer),
                ],
                Codes = [ApiError.NoSuchStep, ApiError.NoSuchHost, ApiError.SessionArchived],
            }
        );
        group.Get(
            "/{id}/events",
            events.Handle,
            new RouteDoc("List a run's events, oldest first. Set wait to use long polling")
            {
                Query =
                [
                    new("since", "Return events after this event ID", Schema: Field.Integer),
                    new("limit", "Maximum number of events, from 1 to 1000", Schema: Field.Integer),
                    new("wait", "Seconds to wait for the first event, from 0 to 25", Schema: Field.Integer),
                ],
                AnswerExample =
                    """{"events":[{"event":"session.created","event_id":1,"session_id":1,"step_number":null,"timestamp":"2026-01-31T12:00:00.000Z","payload":{},"meta":{}}],"next":1,"last_event_seq":1,"end":false}""",
            }
        );
    }
}
