using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Testing.Receivers;

/// <summary>
/// Stands in for <c>GET /oncalls</c> of PagerDuty's REST API. Checks the API key and version, applies filters, returns pages of at most 100
/// entries, and expands users only on request (developer.pagerduty.com: "List all of the on-calls"). Also serves <c>GET /schedules/{id}</c>
/// and its <c>/users</c>.
/// </summary>
public sealed class PagerDutyOnCallStandIn : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly string _token;

    private PagerDutyOnCallStandIn(WebApplication app, string token) => (_app, _token) = (app, token);

    /// <summary>The base URL, such as <c>http://127.0.0.1:1234</c>.</summary>
    public string Address => _app.Urls.First();

    /// <summary>The on-call entries of all schedules. PagerDuty returns one entry for each escalation policy that uses a schedule.</summary>
    public List<(string Schedule, string Email, DateTimeOffset? Start, DateTimeOffset? End)> Entries { get; } = [];

    /// <summary>Schedules that no escalation policy uses. <c>/oncalls</c> omits them.</summary>
    public HashSet<string> UnusedSchedules { get; } = [];

    /// <summary>When set, every request fails with this HTTP status code.</summary>
    public int? FailureStatusCode { get; set; }

    /// <summary>Starts a stand-in that accepts the given API key.</summary>
    public static async Task<PagerDutyOnCallStandIn> StartAsync(string token)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var standIn = new PagerDutyOnCallStandIn(app, token);
        app.Run(async context =>
        {
            if (await standIn.HandleRequestAsync(context) is var statusCode and not 200) context.Response.StatusCode = statusCode;
        });
        await app.StartAsync();
        return standIn;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    private async Task<int> HandleRequestAsync(HttpContext context)
    {
        var (request, query) = (context.Request, context.Request.Query);
        if (FailureStatusCode is { } failure) return failure;
        if (request.Headers.Authorization != $"Token token={_token}") return 401;
        if (!request.Headers.Accept.ToString().Contains("version=2", StringComparison.Ordinal)) return 404;
        if (request.Path.Value!.Split('/') is ["", "schedules", var id, .. var rest])
            return await HandleScheduleRequestAsync(context, id, rest is ["users"]);
        if (request.Path != "/oncalls") return 404;
        var (limit, offset) = (ParseIntOrDefault(query["limit"], 25), ParseIntOrDefault(query["offset"], 0));
        var (since, until) = (ParseTimestamp(query["since"]), ParseTimestamp(query["until"]));
        if (limit is < 1 or > 100 || until - since > TimeSpan.FromDays(90)) return 400;
        var matches = Entries.Where(e => query["schedule_ids[]"].Contains(e.Schedule) && !UnusedSchedules.Contains(e.Schedule))
            .Where(e => (e.Start ?? since) < until && (e.End ?? until) > since).ToList();
        await context.Response.WriteAsJsonAsync(new
        {
            oncalls = matches.Skip(offset).Take(limit).Select(e => new
            {
                escalation_policy = new { id = "PT20YPA", type = "escalation_policy_reference", summary = "Another Escalation Policy" },
                escalation_level = 1,
                schedule = new { id = e.Schedule, type = "schedule_reference", summary = "Daily Engineering Rotation" },
                user = query["include[]"].Contains("users")
                    ? (object)new { id = "PT23IWX", type = "user", name = e.Email, email = e.Email, time_zone = "Europe/Berlin" }
                    : new { id = "PT23IWX", type = "user_reference", summary = e.Email },
                start = e.Start,
                end = e.End,
            }),
            limit,
            offset,
            more = matches.Count > offset + limit,
            total = (int?)null,
        });
        return 200;
    }

    private async Task<int> HandleScheduleRequestAsync(HttpContext context, string id, bool listsUsers)
    {
        var entries = Entries.Where(e => e.Schedule == id).Select((e, index) => (UserId: $"PUSER{index}", e.Email, e.Start, e.End)).ToList();
        if (entries.Count == 0) return 404;
        var rendered = entries.Select(e => new { start = e.Start, end = e.End, user = new { id = e.UserId, type = "user_reference" } });
        await context.Response.WriteAsJsonAsync<object>(listsUsers
            ? new { users = entries.Select(e => new { id = e.UserId, type = "user", email = e.Email }) }
            : new { schedule = new { id, final_schedule = new { name = "Final Schedule", rendered_schedule_entries = rendered } } });
        return 200;
    }

    private static int ParseIntOrDefault(string? text, int defaultValue) =>
        text is null ? defaultValue : int.Parse(text, CultureInfo.InvariantCulture);

    private static DateTimeOffset ParseTimestamp(string? text) => DateTimeOffset.Parse(text!, CultureInfo.InvariantCulture);
}
