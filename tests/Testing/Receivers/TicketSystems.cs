using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Testing.Receivers;

/// <summary>
/// Stands in for Jira (REST API 2, comments of issues), ServiceNow (Table API, work notes of incidents) and PagerDuty (REST API 2, notes of
/// incidents): it keeps what is written under records that exist, shows it again, and refuses what they refuse.
/// </summary>
public sealed class TicketSystems : IAsyncDisposable
{
    /// <summary>The token that each of them asks for.</summary>
    public const string Token = "a-token-of-32-characters-in-all-";

    private readonly WebApplication _app;
    private readonly SemaphoreSlim _written = new(0);
    private int _lost;

    private TicketSystems(WebApplication app) => _app = app;

    /// <summary>Its address, such as http://127.0.0.1:1234.</summary>
    public string Address => _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();

    /// <summary>host:port, for the list of allowed targets.</summary>
    public string Target => Address["http://".Length..];

    /// <summary>What was written, by the record's id. A record exists when it is here.</summary>
    public ConcurrentDictionary<string, ConcurrentQueue<string>> Records { get; } = new(StringComparer.Ordinal);

    /// <summary>ServiceNow's ids by number.</summary>
    public ConcurrentDictionary<string, string> Numbers { get; } = new(StringComparer.Ordinal);

    /// <summary>Changes by number or key: their state, and their window.</summary>
    public ConcurrentDictionary<string, (string State, DateTimeOffset Begins, DateTimeOffset Ends)> Windows { get; } = new(StringComparer.Ordinal);

    /// <summary>ServiceNow's <c>state</c> by change number; -1 (Implement) when absent.</summary>
    public ConcurrentDictionary<string, string> ChangeStates { get; } = new(StringComparer.Ordinal);

    /// <summary>Starts it with some records.</summary>
    public static async Task<TicketSystems> Start(params IEnumerable<string> records)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var systems = new TicketSystems(app);
        foreach (var record in records) systems.Records[record] = new();
        const string Comments = "/rest/api/2/issue/{id}/comment";
        app.MapPost(Comments, (HttpContext c, string id) => systems.Write(c, id, "Bearer ", body => body.GetProperty("body"), 201));
        app.MapGet(Comments, (HttpContext c, string id) =>
            systems.Read(c, id, "Bearer ", notes => new { comments = notes.Select(n => new { body = n }) })
        );
        const string Incidents = "/api/now/table/incident";
        app.MapGet(Incidents, (HttpContext c) => systems.Search(c));
        app.MapPatch(Incidents + "/{id}", (HttpContext c, string id) => systems.Write(c, id, "Bearer ", body => body.GetProperty("work_notes"), 200));
        app.MapGet(
            Incidents + "/{id}",
            (HttpContext c, string id) => systems.Read(c, id, "Bearer ", notes => new { result = new { work_notes = string.Join("\n\n", notes) } }));
        const string Changes = "/api/now/table/change_request";
        app.MapGet(Changes, (HttpContext c) => systems.Change(c));
        app.MapPatch(Changes + "/{id}", (HttpContext c, string id) => systems.Write(c, id, "Bearer ", body => body.GetProperty("work_notes"), 200));
        app.MapGet("/rest/api/2/issue/{id}", (HttpContext c, string id) => systems.Issue(c, id));
        const string Notes = "/incidents/{id}/notes";
        app.MapPost(Notes, (HttpContext c, string id) =>
            c.Request.Headers["From"].ToString().Contains('@', StringComparison.Ordinal)
                ? systems.Write(c, id, "Token token=", body => body.GetProperty("note").GetProperty("content"), 201)
                : Task.FromResult(Results.BadRequest())
        );
        app.MapGet(Notes, (HttpContext c, string id) =>
            systems.Read(c, id, "Token token=", notes => new { notes = notes.Select(n => new { content = n }) })
        );
        await app.StartAsync();
        return systems;
    }

    /// <summary>Waits until so many texts stand under a record.</summary>
    public async Task<IReadOnlyList<string>> Written(string record, int count)
    {
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (Records[record].Count < count) await _written.WaitAsync(bound.Token);
        return [.. Records[record]];
    }

    /// <summary>The next text is kept, and its answer is lost.</summary>
    public void LoseNextAnswer() => Interlocked.Exchange(ref _lost, 1);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
        _written.Dispose();
    }

    /// <summary>ServiceNow shows the fields that are asked for, with times in UTC.</summary>
    private IResult Change(HttpContext context)
    {
        if (!context.Request.Query["sysparm_fields"].ToString().Contains("approval", StringComparison.Ordinal)) return Search(context);
        if (!IsSignedIn(context, "Bearer ")) return Results.Unauthorized();
        var number = context.Request.Query["sysparm_query"].ToString()["number=".Length..];
        var asked = context.Request.Query["sysparm_fields"].ToString().Split(',');
        return Results.Json(new
        {
            result = Windows.TryGetValue(number, out var change)
                ? new[] { ShowChange(change).Where(field => asked.Contains(field.Key)).ToDictionary() }
                : [],
        });

        Dictionary<string, string> ShowChange((string State, DateTimeOffset Begins, DateTimeOffset Ends) change) => new(StringComparer.Ordinal)
        {
            ["number"] = number,
            ["approval"] = change.State,
            ["state"] = ChangeStates.GetValueOrDefault(number, "-1"),
            ["start_date"] = Utc(change.Begins),
            ["end_date"] = Utc(change.Ends),
        };

        static string Utc(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", System.Globalization.CultureInfo.InvariantCulture);
    }

    private IResult Issue(HttpContext context, string id) => !IsSignedIn(context, "Bearer ") ? Results.Unauthorized()
        : !id.Contains('-', StringComparison.Ordinal) || !Windows.TryGetValue(id, out var change) ? Results.NotFound()
        : Results.Json(new
        {
            key = id,
            fields = new { status = new { name = change.State }, customfield_1 = change.Begins, customfield_2 = change.Ends },
        });

    private IResult Search(HttpContext context)
    {
        if (!IsSignedIn(context, "Bearer ")) return Results.Unauthorized();
        var query = context.Request.Query["sysparm_query"].ToString();
        var found = query.StartsWith("number=", StringComparison.Ordinal) && Numbers.TryGetValue(query["number=".Length..], out var id) ? id : null;
        return Results.Json(new { result = found is null ? [] : new[] { new { sys_id = found } } });
    }

    private async Task<IResult> Write(HttpContext context, string id, string scheme, Func<JsonElement, JsonElement> text, int status)
    {
        if (!IsSignedIn(context, scheme)) return Results.Unauthorized();
        if (!Records.TryGetValue(id, out var notes)) return Results.NotFound();
        using var body = await JsonDocument.ParseAsync(context.Request.Body);
        if (text(body.RootElement).GetString() is not { Length: > 0 } written) return Results.BadRequest();
        notes.Enqueue(written);
        _written.Release();
        if (Interlocked.Exchange(ref _lost, 0) == 1) context.Abort();
        return Results.StatusCode(status);
    }

    private IResult Read(HttpContext context, string id, string scheme, Func<IEnumerable<string>, object> answer) =>
        !IsSignedIn(context, scheme) ? Results.Unauthorized()
        : Records.TryGetValue(id, out var notes) ? Results.Json(answer(notes.Reverse()))
        : Results.NotFound();

    private static bool IsSignedIn(HttpContext context, string scheme) => context.Request.Headers.Authorization == scheme + Token;
}
