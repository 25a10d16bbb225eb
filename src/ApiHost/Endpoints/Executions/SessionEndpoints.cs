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
internal sealed class SessionEndpoints(
    CreateSessionHandler createHandler,
    PreviewSessionHandler previewHandler,
    SessionCommandRequestHandler commandHandler,
    SessionQueryHandler queryHandler,
    SessionPageEndpoints pageEndpoints,
    SessionEventListHandler eventListHandler,
    EventSocketHandler socketHandler,
    IInputFileStore inputFileStore,
    IDatabaseDisk disk
)
{
    // Used only to generate OpenAPI body schemas, which do not depend on the caller.
    private static readonly Actor PlaceholderActor = Actor.ForSystem(new("nobody"));
    private static readonly QueryParameterDoc[] FilterParameters =
    [
        new("ticket_id", "Filter by ticket ID"),
        new("environment", "Filter by environment", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All)),
        new("worker_id", "Filter by worker"),
        new("requested_by", "Filter by requester"),
        new("source", "Filter by what triggered the run", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<SessionSource>.All)),
        new("since", "Include only runs created at or after this time"),
        new("until", "Include only runs created before this time"),
        new("runbook_id", "Filter by runbook ID"),
        new("parent_id", "Include only ad hoc commands from the investigation or paused run with this ID", Schema: QueryParameterDoc.IntegerSchema),
        new("host", "Include only runs that targeted this inventory host in the last 30 days"),
        new("text", "Search the ticket, runbook ID, runbook title and requester for this text, and commands, targets, paths and tables for its words"),
        new("cluster", "Include only runs that target this Kubernetes cluster"),
        new("database", "Include only runs that target this database"),
        new("target", "Include only runs that have this target of any kind, as KIND/NAME"),
        new("changes", "Include only runs that plan a change, to the host, cluster or database if one is given. The 30-day limit does not apply", Schema: QueryParameterDoc.BooleanSchema),
    ];
    private static readonly ApiError[] CreateErrorCodes =
    [
        ApiError.RunbookNotFound, ApiError.TicketBusy, ApiError.ValidationModeNotAllowed, ApiError.InputsInvalid, ApiError.QuorumUnsatisfiable,
        ApiError.TicketRequired,
        ApiError.RunbookNotDerivable,
        ApiError.ConditionTooCostly, ApiError.EmergencyRefused, ApiError.EnvironmentProfileNotDerivable, ApiError.PolicyDenied,
        ApiError.RollbackRequired,
        ApiError.EnvironmentNotAllowed, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.HostsInvalid,
        ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress,
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        new InputFileEndpoints(inputFileStore, disk).Map(routes);
        routes.GetOrCreateEndpoints<FolderArchiveEndpoints>().Map(routes);
        var group = routes.MapGroup("/api/v1/executions").RequireAuthorization(AccessPolicies.Read);
        MapStartEndpoints(group);
        MapCommandEndpoints(group);
        routes.GetOrCreateEndpoints<UndoEndpoints>().Map(group);
        MapQueryEndpoints(group);
        routes
            .MapGroup("/ws/executions")
            .WithMetadata(new DeferredAuthenticationMetadata())
            .MapGet(
                "/{id}",
                socketHandler.StreamSessionEventsAsync,
                new RouteDoc("Stream a run's events over WebSocket")
                {
                    Status = 101,
                    QueryParameters = [new("last_event_id", "Resume after this event ID", Schema: QueryParameterDoc.IntegerSchema)],
                    ErrorCodes = [ApiError.OriginNotAllowed],
                }
            );
    }

    private void MapStartEndpoints(IEndpointRouteBuilder group)
    {
        group
            .MapPost(
                "",
                createHandler.CreateSessionAsync,
                new RouteDoc("Start a run")
                {
                    Status = 201,
                    ResponseType = typeof(SessionView),
                    Body = new("ExecutionRequest", static body => CreateSessionHandler.ReadRequest(body, PlaceholderActor)),
                    BodyExample = PlanRequestReader.BodyExample,
                    QueryParameters = [ViewParameter.RunDoc],
                    ErrorCodes = [.. CreateErrorCodes],
                    SupportsIdempotencyKey = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Operator);
        group
            .MapPost(
                "/preview",
                previewHandler.PreviewSessionAsync,
                new RouteDoc("Preview a run's steps and required approvals without starting it")
                {
                    Body = new("PreviewRequest", static body => PreviewSessionHandler.ReadRequest(body, PlaceholderActor)),
                    BodyExample = PlanRequestReader.BodyExample,
                    ResponseType = typeof(PreviewSheet),
                    ErrorCodes =
                    [
                        ApiError.RunbookNotFound, ApiError.RunbookNotDerivable, ApiError.EnvironmentProfileNotDerivable, ApiError.InputsInvalid,
                    ],
                }
            )
            .RequireAuthorization(AccessPolicies.PreviewPlans);
    }

    private void MapCommandEndpoints(IEndpointRouteBuilder group)
    {
        MapCommand(group, "approve", SessionCommandRequestHandler.ReadVoteCommand, new("Approve or reject a step")
        {
            BodyExample = """{"step_number":2,"approved":true,"notes":"checked the volume"}""",
            ErrorCodes =
            [
                ApiError.ConfirmationRequired,
                ApiError.SelfApproval, ApiError.RoleNotHeld, ApiError.NotEligible, ApiError.NoSuchStep, ApiError.AlreadyDecided,
                ApiError.NotAwaitingApproval, ApiError.DigestMismatch,
                ApiError.AlreadyVoted, ApiError.ApprovalExpired, ApiError.AlreadyEnded, ApiError.GrantNotOffered,
            ],
        }).RequireAuthorization(AccessPolicies.Vote);
        MapCommand(group, "directive", SessionCommandRequestHandler.ReadDirectiveCommand, new("Resume, retry, roll back or cancel a paused run")
        {
            BodyExample = """{"directive":"retry","reason":"the volume is mounted again"}""",
            ErrorCodes = [ApiError.NotPaused, ApiError.AlreadyEnded, ApiError.StepRejected, ApiError.TargetLocked, ApiError.PolicyDenied],
        }).RequireAuthorization(AccessPolicies.Operator);
        MapCommand(group, "answer", SessionCommandRequestHandler.ReadAnswerCommand, new("Submit the answer for a manual step, or mark the step as failed")
        {
            BodyExample = """{"step_number":3,"answer":"yes","values":{"host":"web-2"}}""",
            ErrorCodes =
            [
                ApiError.NoQuestion, ApiError.NoSuchStep, ApiError.NotEligible, ApiError.AnswerInvalid, ApiError.SelfApproval,
                ApiError.AlreadyEnded, ApiError.TargetLocked,
            ],
        }).RequireAuthorization(AccessPolicies.AnswerQuestions);
        MapCommand(group, "pause", SessionCommandRequestHandler.ReadPauseCommand, CreateRouteDocWithReason("Pause a run before its next step or host"))
            .RequireAuthorization(AccessPolicies.Operator);
        MapCommand(
            group, "cancel", SessionCommandRequestHandler.ReadCancelCommand,
            CreateRouteDocWithReason("Cancel a run. Any running processes are killed") with
            {
                ErrorCodes = [ApiError.AlreadyEnded, ApiError.PolicyDenied, ApiError.NotAwaitingApproval],
            })
            .RequireAuthorization(AccessPolicies.Operator);
        // Responds with 202 because the rollback commands run after the response is sent.
        MapCommand(group, "rollback", SessionCommandRequestHandler.ReadRollbackCommand,
            CreateRouteDocWithReason("Roll back one step, or all executed steps in reverse order") with
            {
                Status = 202,
                ErrorCodes = [ApiError.AlreadyEnded, ApiError.NoSuchConflict, ApiError.TargetLocked, ApiError.PolicyDenied],
            })
            .RequireAuthorization(AccessPolicies.Operator);
        MapCommand(group, "takeover", SessionCommandRequestHandler.ReadTakeoverCommand,
            CreateRouteDocWithReason("Let a waiting run take over the locks of paused runs") with
            {
                ErrorCodes = [ApiError.NothingToTakeOver, ApiError.EndNotConfirmed, ApiError.AlreadyEnded],
            })
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private IEndpointConventionBuilder MapCommand(
        IEndpointRouteBuilder group, string verb, Func<JsonBody, Actor, SessionCommand> readCommand, RouteDoc doc) =>
        group.MapTypedPost($"/{{id}}/{verb}", context => commandHandler.ExecuteCommandAsync(context, readCommand), doc with
        {
            QueryParameters = [ViewParameter.RunDoc],
            Body = new($"{char.ToUpperInvariant(verb[0])}{verb[1..]}Request", body => readCommand(body, PlaceholderActor)),
            SupportsIdempotencyKey = true,
        });

    private static RouteDoc CreateRouteDocWithReason(string summary) =>
        new(summary) { BodyExample = """{"reason":"wrong volume"}""", ErrorCodes = [ApiError.AlreadyEnded] };

    private void MapQueryEndpoints(IEndpointRouteBuilder group)
    {
        MapSearchEndpoints(group);
        MapDetailEndpoints(group);
        pageEndpoints.Map(group);
        MapEventListEndpoint(group);
    }

    private void MapSearchEndpoints(IEndpointRouteBuilder group)
    {
        group.MapGet(
            "",
            queryHandler.ListSessionsAsync,
            new RouteDoc(
                "List runs, newest first. With a text search or several filters, a page can be short even when more pages follow"
            )
            {
                ResponseType = typeof(Page<SessionView>),
                QueryParameters =
                [
                    new("state", "Filter by state", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<SessionState>.All)),
                    .. FilterParameters,
                    new("steps", "Set to false to omit steps and approvals. Progress and failure details are always included",
                        Schema: QueryParameterDoc.BooleanSchema),
                    ViewParameter.CreateDoc("omit steps and approvals, and limit the size of the progress"),
                    .. QueryParameterDoc.PagingParameters,
                ],
            }
        );
        group.MapGet(
            "/counts",
            queryHandler.GetSessionCountsAsync,
            new RouteDoc("Count runs by state. The counts cover all active runs and the 10,000 most recent finished runs")
            {
                ResponseType = typeof(SessionCounts),
                QueryParameters = [.. FilterParameters],
            }
        );
        group.MapGet(
            "/histogram",
            queryHandler.GetSessionHistogramAsync,
            new RouteDoc("Count runs per time interval, grouped by outcome. Empty intervals are omitted")
            {
                ResponseType = typeof(SessionHistogram),
                QueryParameters =
                [
                    new("state", "Filter by state", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<SessionState>.All)),
                    .. FilterParameters,
                    new("interval", "Interval length in seconds, at least 60 (default: 3600). The time range can span at most 1,000 intervals",
                        Schema: QueryParameterDoc.IntegerSchema),
                ],
            }
        );
    }

    private void MapDetailEndpoints(IEndpointRouteBuilder group)
    {
        group.MapGet(
            "/{id}",
            queryHandler.GetSessionAsync,
            new RouteDoc("Get a run")
            {
                ResponseType = typeof(SessionView),
                QueryParameters =
                [
                    new("at", "Return the state of the run at the time of the event with this ID", Schema: QueryParameterDoc.IntegerSchema),
                    ViewParameter.RunDoc,
                ],
                ErrorCodes = [ApiError.NoSuchEvent, ApiError.SessionArchived],
            }
        );
        group.MapGet(
            "/{id}/why", queryHandler.GetBlockedReasonAsync, new RouteDoc("Explain why a run is blocked") { ResponseType = typeof(WhyView) });
        group.MapGet(
            "/{id}/steps/{step}/output",
            queryHandler.GetStepOutputAsync,
            new RouteDoc("Get a step's redacted output")
            {
                ResponseMediaType = "text/plain",
                ResponseHeaders =
                [
                    new("X-Output-Offset", "The byte offset of the returned output", QueryParameterDoc.IntegerSchema),
                    new("X-Output-Total", "The total size of the output in bytes", QueryParameterDoc.IntegerSchema),
                ],
                QueryParameters =
                [
                    new("stream", "The output stream to return", Schema: QueryParameterDoc.CreateEnumSchema("stdout, stderr, all")),
                    new("host", "Return only the output from this host"),
                    new("offset", "The byte offset to start from", Schema: QueryParameterDoc.IntegerSchema),
                    new("limit", "Maximum number of bytes to return", Schema: QueryParameterDoc.IntegerSchema),
                ],
                ErrorCodes = [ApiError.NoSuchStep, ApiError.NoSuchHost, ApiError.OutputPrivate, ApiError.SessionArchived],
            }
        );
    }

    private void MapEventListEndpoint(IEndpointRouteBuilder group)
    {
        group.MapGet(
            "/{id}/events",
            eventListHandler.ListSessionEventsAsync,
            new RouteDoc("List a run's events, oldest first. Set wait to use long polling")
            {
                QueryParameters =
                [
                    new("since", "Return events after this event ID", Schema: QueryParameterDoc.IntegerSchema),
                    new("limit", "Maximum number of events, from 1 to 1000", Schema: QueryParameterDoc.IntegerSchema),
                    new("step", "Return only the events of this step. Cannot be combined with wait", Schema: QueryParameterDoc.IntegerSchema),
                    new("wait", "Seconds to wait for the first event, from 0 to 25", Schema: QueryParameterDoc.IntegerSchema),
                ],
                ResponseType = typeof(SessionEventList),
                ResponseExample =
                    """{"events":[{"event":"session.created","event_id":1,"session_id":1,"step_number":null,"timestamp":"2026-01-31T12:00:00.000Z","payload":{},"meta":{"worker_id":null,"environment":"dev","sandbox_profile":"strict","tenant_id":"acme","trace_id":null,"actor":"alice"}}],"next":1,"last_event_seq":1,"end":false}""",
            }
        );
    }
}
