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
/// Stands in for Jira (REST API 2, issue comments), ServiceNow (Table API, incident work notes) and PagerDuty (REST API 2, incident notes).
/// Stores and returns the notes of existing records, and rejects the requests that the real systems reject.
/// </summary>
public sealed class TicketSystemStandIn : IAsyncDisposable
{
    /// <summary>The API token that all three systems require.</summary>
    public const string Token = "a-token-of-32-characters-in-all-";

    private readonly WebApplication _app;
    private readonly SemaphoreSlim _noteSignal = new(0);
    private int _dropNextResponse;

    private TicketSystemStandIn(WebApplication app) => _app = app;

    /// <summary>The base URL, such as <c>http://127.0.0.1:1234</c>.</summary>
    public string Address => _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();

    /// <summary>The <c>host:port</c> to add to the allowed targets.</summary>
    public string Target => Address["http://".Length..];

    /// <summary>The notes of each record, keyed by record ID. A record exists only if it has an entry here.</summary>
    public ConcurrentDictionary<string, ConcurrentQueue<string>> NotesByRecord { get; } = new(StringComparer.Ordinal);

    /// <summary>Maps ServiceNow record numbers to their <c>sys_id</c>.</summary>
    public ConcurrentDictionary<string, string> SysIdsByNumber { get; } = new(StringComparer.Ordinal);

    /// <summary>The state and time window of each change request, keyed by ServiceNow number or Jira key.</summary>
    public ConcurrentDictionary<string, (string State, DateTimeOffset Begins, DateTimeOffset Ends)> ChangeWindows { get; } = new(
        StringComparer.Ordinal);

    /// <summary>The ServiceNow <c>state</c> of each change number. Defaults to -1 (Implement).</summary>
    public ConcurrentDictionary<string, string> ChangeStates { get; } = new(StringComparer.Ordinal);

    /// <summary>Starts the stand-in with an empty record for each given ID.</summary>
    public static async Task<TicketSystemStandIn> StartAsync(params IEnumerable<string> recordIds)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var standIn = new TicketSystemStandIn(app);
        foreach (var record in recordIds) standIn.NotesByRecord[record] = new();
        const string Comments = "/rest/api/2/issue/{id}/comment";
        app.MapPost(Comments, (HttpContext c, string id) => standIn.AddNoteAsync(c, id, "Bearer ", body => body.GetProperty("body"), 201));
        app.MapGet(Comments, (HttpContext c, string id) =>
            standIn.GetNotes(c, id, "Bearer ", notes => new { comments = notes.Select(n => new { body = n }) })
        );
        const string Incidents = "/api/now/table/incident";
        app.MapGet(Incidents, (HttpContext c) => standIn.SearchServiceNowRecord(c));
        app.MapPatch(Incidents + "/{id}", (HttpContext c, string id) => standIn.AddNoteAsync(c, id, "Bearer ", body => body.GetProperty("work_notes"), 200));
        app.MapGet(
            Incidents + "/{id}",
            (HttpContext c, string id) => standIn.GetNotes(c, id, "Bearer ", notes => new { result = new { work_notes = string.Join("\n\n", notes) } }));
        const string Changes = "/api/now/table/change_request";
        app.MapGet(Changes, (HttpContext c) => standIn.GetServiceNowChange(c));
        app.MapPatch(Changes + "/{id}", (HttpContext c, string id) => standIn.AddNoteAsync(c, id, "Bearer ", body => body.GetProperty("work_notes"), 200));
        app.MapGet("/rest/api/2/issue/{id}", (HttpContext c, string id) => standIn.GetJiraIssue(c, id));
        const string Notes = "/incidents/{id}/notes";
        app.MapPost(Notes, (HttpContext c, string id) =>
            c.Request.Headers["From"].ToString().Contains('@', StringComparison.Ordinal)
                ? standIn.AddNoteAsync(c, id, "Token token=", body => body.GetProperty("note").GetProperty("content"), 201)
                : Task.FromResult(Results.BadRequest())
        );
        app.MapGet(Notes, (HttpContext c, string id) =>
            standIn.GetNotes(c, id, "Token token=", notes => new { notes = notes.Select(n => new { content = n }) })
        );
        await app.StartAsync();
        return standIn;
    }

    /// <summary>Waits until a record has at least <paramref name="count"/> notes, and returns all of its notes.</summary>
    public async Task<IReadOnlyList<string>> WaitForNotesAsync(string recordId, int count)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (NotesByRecord[recordId].Count < count) await _noteSignal.WaitAsync(timeout.Token);
        return [.. NotesByRecord[recordId]];
    }

    /// <summary>Makes the next write store its note and then abort the connection without a response.</summary>
    public void DropNextResponse() => Interlocked.Exchange(ref _dropNextResponse, 1);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
        _noteSignal.Dispose();
    }

    /// <summary>Returns a ServiceNow change request. Like ServiceNow, returns only the requested fields, with times in UTC.</summary>
    private IResult GetServiceNowChange(HttpContext context)
    {
        if (!context.Request.Query["sysparm_fields"].ToString().Contains("approval", StringComparison.Ordinal)) return SearchServiceNowRecord(context);
        if (!IsAuthenticated(context, "Bearer ")) return Results.Unauthorized();
        var number = context.Request.Query["sysparm_query"].ToString()["number=".Length..];
        var requestedFields = context.Request.Query["sysparm_fields"].ToString().Split(',');
        return Results.Json(new
        {
            result = ChangeWindows.TryGetValue(number, out var change)
                ? new[] { GetChangeFields(change).Where(field => requestedFields.Contains(field.Key)).ToDictionary() }
                : [],
        });

        Dictionary<string, string> GetChangeFields((string State, DateTimeOffset Begins, DateTimeOffset Ends) change) => new(StringComparer.Ordinal)
        {
            ["number"] = number,
            ["approval"] = change.State,
            ["state"] = ChangeStates.GetValueOrDefault(number, "-1"),
            ["start_date"] = FormatUtc(change.Begins),
            ["end_date"] = FormatUtc(change.Ends),
        };

        static string FormatUtc(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", System.Globalization.CultureInfo.InvariantCulture);
    }

    private IResult GetJiraIssue(HttpContext context, string id) => !IsAuthenticated(context, "Bearer ") ? Results.Unauthorized()
        : !id.Contains('-', StringComparison.Ordinal) || !ChangeWindows.TryGetValue(id, out var change) ? Results.NotFound()
        : Results.Json(new
        {
            key = id,
            fields = new { status = new { name = change.State }, customfield_1 = change.Begins, customfield_2 = change.Ends },
        });

    private IResult SearchServiceNowRecord(HttpContext context)
    {
        if (!IsAuthenticated(context, "Bearer ")) return Results.Unauthorized();
        var query = context.Request.Query["sysparm_query"].ToString();
        var sysId = query.StartsWith("number=", StringComparison.Ordinal) && SysIdsByNumber.TryGetValue(query["number=".Length..], out var id) ? id : null;
        return Results.Json(new { result = sysId is null ? [] : new[] { new { sys_id = sysId } } });
    }

    private async Task<IResult> AddNoteAsync(HttpContext context, string id, string scheme, Func<JsonElement, JsonElement> selectText, int status)
    {
        if (!IsAuthenticated(context, scheme)) return Results.Unauthorized();
        if (!NotesByRecord.TryGetValue(id, out var notes)) return Results.NotFound();
        using var body = await JsonDocument.ParseAsync(context.Request.Body);
        if (selectText(body.RootElement).GetString() is not { Length: > 0 } note) return Results.BadRequest();
        notes.Enqueue(note);
        _noteSignal.Release();
        if (Interlocked.Exchange(ref _dropNextResponse, 0) == 1) context.Abort();
        return Results.StatusCode(status);
    }

    private IResult GetNotes(HttpContext context, string id, string scheme, Func<IEnumerable<string>, object> createResponse) =>
        !IsAuthenticated(context, scheme) ? Results.Unauthorized()
        : NotesByRecord.TryGetValue(id, out var notes) ? Results.Json(createResponse(notes.Reverse()))
        : Results.NotFound();

    private static bool IsAuthenticated(HttpContext context, string scheme) => context.Request.Headers.Authorization == scheme + Token;
}
