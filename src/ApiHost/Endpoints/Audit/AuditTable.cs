using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Audit;

/// <summary>Streams the audit log as CSV, one page at a time, so that the full export is never held in memory.</summary>
internal static class AuditTable
{
    /// <summary>The maximum number of entries per export, which is close to the row limit of a spreadsheet.</summary>
    public const int MostRows = 1_000_000;

    private const int PageRows = 1000;

    /// <summary>
    /// Writes every entry that matches the filter to the response. If the export is truncated, the last row reports the truncation.
    /// </summary>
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
            // Some rows were already sent. Abort the connection so that the client does not mistake a partial export for a complete one.
            context.Abort();
        }
    }

    private static void Begin(HttpResponse response)
    {
        response.ContentType = Csv.Type;
        response.Headers.ContentDisposition = "attachment; filename=\"cavra-audit.csv\"";
    }
}
