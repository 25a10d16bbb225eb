using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Audit;

/// <summary>Writes the audit log as a table, page by page: nothing is held whole.</summary>
internal static class AuditTable
{
    /// <summary>Most entries of one table, which is about what a spreadsheet takes.</summary>
    public const int MostRows = 1_000_000;

    private const int PageRows = 1000;

    /// <summary>Answers with every entry that passes the filter. One that was cut off says so in its last row.</summary>
    public static async Task Write(HttpContext context, IAuditSearch log, AuditFilter filter)
    {
        var (tenant, rows, cursor) = (Caller.Of(context).Actor.Tenant, 0, (string?)null);
        var text = new StringBuilder(Csv.Mark);
        Csv.Row(text, "at", "actor", "action", "object", "outcome", "detail", "ip", "trace_id", "tenant");
        try
        {
            do
            {
                var page = await log.Search(tenant, filter, PageRows, cursor, context.RequestAborted);
                foreach (var e in page.Items)
                    Csv.Row(text, WireTime.Text(e.At), e.Actor, e.Action, e.Object, e.Outcome, e.Detail, e.Ip, e.TraceId, e.Tenant.Value);
                (rows, cursor) = (rows + page.Items.Length, page.NextCursor);
                if (rows >= MostRows && cursor is not null) Csv.Row(text, "", "", "", "", "",
                    "Export truncated: choose a shorter time range to get all entries");
                if (!context.Response.HasStarted) Begin(context.Response);
                await context.Response.WriteAsync(text.ToString(), context.RequestAborted);
                text.Clear();
            }
            while (cursor is not null && rows < MostRows);
        }
        catch (StoreUnavailableException) when (context.Response.HasStarted)
        {
            // Rows have left already: the client must not take what it has for the whole table.
            context.Abort();
        }
    }

    private static void Begin(HttpResponse response)
    {
        response.ContentType = Csv.Type;
        response.Headers.ContentDisposition = "attachment; filename=\"cavra-audit.csv\"";
    }
}
