using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Changes;
using Cavra.Actors.Testing.Documents;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>docs/reference/http-api.md is made from the route table, which the gate goes by, and from the table of codes.</summary>
[Collection(ApiCollection.Name)]
public sealed class HttpApiPageTests(ApiFixture fixture)
{
    private const int Everybody = 5;

    [Fact]
    public void HttpApiPage_SaysWhatTheRoutesSay()
    {
        var page = new StringBuilder("""
            # HTTP API

            Made from the code (`CAVRA_WRITE_DOCS=1 ./cavra test HttpApiPage`). Bodies, parameters and examples: `/openapi/v1.json` of your installation.

            ## Conventions

            - Names are snake_case, times RFC 3339 in UTC. Unknown request fields are refused; later releases may add fields to answers.
            - `Authorization: Bearer TOKEN`, [of your issuer](../guides/identity-providers.md) or of a [service account](../guides/service-accounts.md). Another tenant's objects are 404.
            - A POST that changes something takes `Idempotency-Key`: for 24 hours the same key with the same body gets the first answer.
            - Lists take `limit` (1 to 200, default 50) and `cursor`, and answer `items` and `next_cursor`.
            - `If-Match` and `ETag` keep a change from overwriting another, where an object has a version. `traceparent` is accepted and returned.

            ## Roles

            No role includes another. Other names in a token's roles are groups, which quorums may ask for.

            | role | is for |
            |---|---|
            | `viewer` | reading |
            | `operator` | starting and controlling runs |
            | `approver` | approving steps, never of one's own run |
            | `admin` | runbooks, workers, credentials, flags, break-glass |
            | `auditor` | the audit log and evidence |

            ## Requests

            | request | does | roles |
            |---|---|---|

            """);
        foreach (var (route, access, doc) in Routes())
            page.Append($"| `{route}` | {Beginning(doc.Summary)} | {Who(access)} |\n");
        page.Append("""

            ## Live events

            `/ws/executions/{id}` sends a run's [events](events.md), each as one text, and those since `last_event_id` (header or parameter) first. The token stands in `Authorization`.
            A browser cannot set that header: it offers the subprotocols `cavra.v1` and `bearer.TOKEN`, and is answered `cavra.v1`.

            | closed with | because |
            |---|---|

            """);
        foreach (var end in SocketEnd.Told) page.Append($"| {end.Code} | {end.Reason} |\n");
        page.Append("""

            ## What changed

            `GET /api/v1/events` stays open and names what changed in the tenant, so that a client need not ask again and again:

                curl -N -H "Authorization: Bearer $TOKEN" https://cavra.example/api/v1/events

                id: 1766412345123
                data: {"reset":false,"changes":[{"type":"run","id":"4711"},{"type":"approval","id":"appr-4711-1"}]}

            After `reset` a client asks for everything that it shows; so the stream begins. A change without `id` means several things of its type. Something may be named
            again though the client knows it. With the last `id` as `Last-Event-ID`, any host goes on from there. The stream ends with the token.

            """);
        page.Append($"Types: {string.Join(", ", ChangeTypes.All.Select(t => $"`{t}`"))}.\n");
        page.Append("""

            ## Errors

            `application/problem+json` with `code` (its meaning never changes), `title`, `status`, `detail`, and `trace_id`, by which the host's log has more. A 400 has
            `errors` by field, a denial by policy its `rules`.

            """);
        foreach (var status in Problems.Codes.GroupBy(Problems.StatusOf).OrderBy(s => s.Key))
        {
            page.Append($"\n| {status.Key} | |\n|---|---|\n");
            foreach (var code in status.Order(StringComparer.Ordinal)) page.Append($"| `{code}` | {Problems.TitleOf(code)} |\n");
        }

        GeneratedDocument.Difference("docs/reference/http-api.md", page.ToString().ReplaceLineEndings("\n")).ShouldBeNull();
    }

    /// <summary>The rest of a summary is for the OpenAPI document.</summary>
    private static string Beginning(string summary) => summary.Split(". ")[0].Split("; ")[0];

    private static string Who(Access access)
    {
        var roles = access.AnyOf.Length == Everybody ? "any" : string.Join(", ", access.AnyOf);
        if (access.InEmergency is { } role) roles += $"; {role} during break-glass";
        return access.IsForPeople ? $"{roles}; people only" : roles;
    }

    private IEnumerable<(string Route, Access Access, RouteDoc Doc)> Routes() =>
        from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        let access = endpoint.Metadata.GetMetadata<Access>()!
        where access is { IsOpen: false, IsAgent: false }
        from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods
        let route = $"{method} /{endpoint.RoutePattern.RawText!.Trim('/')}"
        orderby route[(route.IndexOf(' ', StringComparison.Ordinal) + 1)..], method
        select (route, access, endpoint.Metadata.GetMetadata<RouteDoc>()!);
}
