using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Changes;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Generates docs/reference/http-api.md from the route table, which also drives authorization, and from the error codes.</summary>
[Collection(ApiCollection.Name)]
public sealed class HttpApiPageTests(ApiFixture fixture)
{
    private const int TotalRoleCount = 5;

    [Fact]
    public void HttpApiPage_GeneratedContent_MatchesRoutes()
    {
        var page = new StringBuilder("""
            # HTTP API

            This page lists the endpoints, roles and error codes of the HTTP API. For request bodies, parameters and examples, see
            `/openapi/v1.json` on your server. This page is generated from the code. To update it, run
            `CAVRA_WRITE_DOCS=1 ./cavra test HttpApiPage`.

            ## Conventions

            These conventions apply throughout the HTTP API:

            - Field names are snake_case, and times are RFC 3339 in UTC. Unknown request fields are rejected. Later releases may add response fields.
            - Authenticate with `Authorization: Bearer TOKEN`, using a token from your [sign-in](../guides/sign-in.md#connect-an-identity-provider) or a
              [service account](../guides/sign-in.md#use-service-accounts). Requests for another tenant's objects return 404.
            - Percent-encode a name in a path, as in `/api/v1/retention/holds/ticket:acme%2Fshop%2312`. A proxy must pass the path on without decoding it.
            - POST requests that make changes accept an `Idempotency-Key` header. For 24 hours, repeating a request with the same key and body
              returns the original response.
            - When you start a command that a person watches, send `Prefer: attended`. A change without a `timeout` then gets an hour. Add `inline-previews` to give diffs on hosts no steps of their own. Add `ask-when-unhealthy` to pause at a failed health check, which `retry` then repeats.
            - List endpoints accept `limit` (1 to 200, default 50) and `cursor`, and return `items` and `next_cursor`.
            - Versioned objects have an `ETag`. Send it as `If-Match` to avoid overwriting a concurrent change. With `If-None-Match: *`, saving a runbook never replaces one.
            - For distributed tracing, the server accepts and returns the W3C `traceparent` header.
            - Responses state the server's version in `Cavra-Version`, and its data format in `Cavra-Format`. A proxy must pass both on to the CLI.

            ## Clients

            The NuGet package `Cavra.Client` is a typed .NET client. Its properties follow the API's paths. This program starts a run and follows it:

            ```csharp
            using Cavra.Actors.Client;
            using Cavra.Actors.Client.Models;

            var server = new Uri(Environment.GetEnvironmentVariable("CAVRA_API")!);
            using var client = new CavraClient(server, Environment.GetEnvironmentVariable("CAVRA_TOKEN")!);

            var run = await client.Executions.PostAsync(
                new ExecutionRequest { RunbookId = "rb-check-worker", TicketId = "OPS-7", Environment = "dev" });
            await foreach (var item in client.Executions[run.SessionId].WatchAsync())
                Console.Write(item.Payload.Data);
            await foreach (var listed in client.Executions.ListAsync(new() { TicketId = "OPS-7" }))
                Console.WriteLine($"run {listed.SessionId}: {listed.State}");
            ```

            - `ListAsync` reads every page, and `WatchAsync` resumes after a disconnect.
            - Requests that accept an idempotency key get one, and are retried for 15 seconds while their outcome is unknown.
            - An error response throws `ApiProblemException`, which has the [error code](#errors).
            - A field that an older server omits reads as empty. `Json` has the response as it was sent.

            For other languages, generate a client from `/openapi/v1.json`, or from `src/Client/openapi.json` in the repository.

            ## Roles

            The roles in a token determine what the caller can do. Roles are independent, so no role includes the permissions of another. If a
            token lists a role that is not in this table, Cavra treats it as a group name. Approval rules can require approvers from a group.

            | Role | Permissions |
            |---|---|
            | `viewer` | Read-only access |
            | `operator` | Start and control runs |
            | `approver` | Approve steps, except in runs that you started |
            | `admin` | Manage runbooks, workers, credentials, feature flags and emergency (break-glass) access |
            | `auditor` | Read the audit log and evidence |

            ## Requests

            The following table lists each endpoint and the roles that can call it. "Any" means any role. "People only" means that service
            accounts and AI agents cannot call the endpoint. "During break-glass" means that the role can call the endpoint only while
            [emergency access](../guides/who-approves.md#break-glass-access) is active.

            The endpoints under `/runtime/go-pilot` belong to [release assurance](../guides/audits.md#schedule-a-rollback-drill), which tracks rollback drills. For other
            terms, see the [glossary](../concepts.md#glossary).

            | Request | Description | Roles |
            |---|---|---|

            """);
        foreach (var (route, access, summary) in GetAuthenticatedRoutes())
            page.Append($"| `{route}` | {ShortenSummary(summary)} | {FormatAllowedRoles(access)} |\n");
        page.Append("""

            ## Run lists

            With several filters or a text search, `GET /api/v1/executions` searches the 50,000 newest runs that match one filter. A page can
            therefore be short or empty, so continue until there is no `next_cursor`.

            `text` searches the ticket, runbook, requester, reason, commands, step names and targets, and the files and tables that a run changed.
            It does not search output or secrets.

            ### Outcomes

            A run's `recap.outcome` describes its changes, which `state` does not. An undone run, for example, still has the state `completed`.
            Reads have no outcome, and neither do runs whose changes all failed or never started.

            | Outcome | Meaning |
            |---|---|
            | `applied` | The run made all of its changes. |
            | `partly_applied` | The run failed, stopped or skipped a change. The changes that it made remain. |
            | `undone`, `partly_undone` | Another run undid all or some of them. |
            | `rejected` | An approver rejected the run before it changed anything. |
            | `recovered`, `still_failing` | After a rollback, the failed check passed or failed again. |
            | `rolled_back` | The changes were rolled back, and no check was repeated. |

            ### Large runs

            The full form of a run on many hosts can take megabytes. With `view=brief`, a run has a `summary` of its steps and hosts. Beyond 200
            steps, or 500 hosts summed over its steps, the brief form lists only the most relevant ones, and `summary.complete` is `false`. To get
            the rest, page through `/steps`, `/hosts` and `/steps/{step}/hosts` under `/api/v1/executions/{id}`.

            ## Live events

            The WebSocket endpoint `/ws/executions/{id}` streams a run's [events](events.md), one per text message. To resume after a disconnect,
            pass the ID of the last event that you received in the `last_event_id` header or query parameter.
            The server first sends any events that follow that ID, and then continues with live events.

            Send the token in the `Authorization` header. Browsers cannot set that header, so in a browser, request the WebSocket subprotocols
            `cavra.v1` and `bearer.TOKEN` instead. The server selects `cavra.v1`.

            When the server closes the WebSocket, it sends one of the following close codes and reasons:

            | Close code | Reason |
            |---|---|

            """);
        foreach (var closeReason in EventSocketCloseReason.SentToClients) page.Append($"| {closeReason.Code} | {closeReason.Reason} |\n");
        page.Append("""

            ## Change notifications

            `GET /api/v1/events` streams server-sent events that identify which objects changed in the tenant, so clients do not need to poll:

                curl -N -H "Authorization: Bearer $TOKEN" https://cavra.example/api/v1/events

                id: 1766412345123
                data: {"reset":false,"changes":[{"type":"run","id":"4711"},{"type":"approval","id":"appr-4711-1"}]}

            - When `reset` is true, reload all the data that your client displays. The first event in a new stream always has `reset: true`.
            - A change without an `id` means that several objects of that type changed.
            - The stream can report a change that you have already seen.
            - To resume after a disconnect, send the last event's `id` in the `Last-Event-ID` header. You can reconnect to any server.
            - The stream closes when the token expires.

            """);
        page.Append($"The `type` of a change is one of the following: {string.Join(", ", ChangeTypes.All.Select(t => $"`{t}`"))}.\n");
        page.Append("""

            ## Errors

            Errors use the `application/problem+json` format, with the fields `code`, `title`, `status`, `detail` and `trace_id`. The meaning of a
            `code` never changes. Search the server log for the `trace_id` to find more details. A 400 response lists `errors` by field, and a
            policy denial lists the `rules` that caused it. `next_step`, if present, says what to do.

            Messages can be reworded, so do not parse them. Where the code does not say enough, `cause.kind` does, with the `names` and
            `environments` concerned. Ignore kinds other than these: `wrong_environment`, `unknown_target`, `environment_choice`,
            `missing_credential_value`, `missing_inputs`, `unknown_fields`, `personal_investigation`, `no_open_investigation`,
            `development_instance`, `token_expired`, `token_rejected`, `deny_rule`, `undeclared_destination`, `sudo_on_worker`,
            `unlisted_program`, `unmatched_selector`, `freeze` and `requirement`.

            The following tables list the error codes for each HTTP status.

            """);
        foreach (var status in ApiError.All.GroupBy(code => code.Status).OrderBy(s => s.Key))
        {
            page.Append($"\n| Error code (HTTP {status.Key}) | Title |\n|---|---|\n");
            foreach (var code in status.OrderBy(c => c.Value, StringComparer.Ordinal)) page.Append($"| `{code}` | {code.Title} |\n");
        }

        GeneratedDocument.CompareOrWrite("docs/reference/http-api.md", page.ToString().ReplaceLineEndings("\n")).ShouldBeNull();
    }

    /// <summary>Returns the first sentence or clause. The full summary appears only in the OpenAPI document.</summary>
    private static string ShortenSummary(string summary) => summary.Split(". ")[0].Split("; ")[0];

    private static string FormatAllowedRoles(EndpointAuthorizationSummary access)
    {
        var roles = access.Roles.Length == TotalRoleCount ? "any" : string.Join(", ", access.Roles);
        if (access.BreakGlassRole is { } role) roles += $"; {role} during break-glass";
        return access.RequiresPerson ? $"{roles}; people only" : roles;
    }

    private IEnumerable<(string Route, EndpointAuthorizationSummary Access, string Summary)> GetAuthenticatedRoutes() =>
        from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        let access = EndpointAuthorizationSummary.FromEndpoint(endpoint)!
        where access is { IsAnonymous: false, IsWorker: false }
        from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods
        let route = $"{method} /{endpoint.RoutePattern.RawText!.Trim('/')}"
        orderby route[(route.IndexOf(' ', StringComparison.Ordinal) + 1)..], method
        select (route, access, endpoint.Metadata.GetMetadata<IEndpointSummaryMetadata>()!.Summary);
}
