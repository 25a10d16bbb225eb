using System.ComponentModel;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Hosts.FileEdits;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>The MCP tool that edits a file. It opens the file in one run and changes it in another, and a repeated call finds both again.</summary>
[McpServerToolType]
internal sealed class FileTools(InProcessApiClient api, McpSessionWaiter waiter, TimeProvider time)
{
    private const string CommandsPath = "/api/v1/commands";
    private const int MinOpenWaitSeconds = 10;

    [McpServerTool(Name = "edit_file", Title = "Edit a file", Destructive = true, Idempotent = false, OpenWorld = true)]
    [Description("Replaces text in a file on a host, with a diff for approvers and a rollback. Leave each masked secret (***) in place.")]
    public async Task<CallToolResult> EditFileAsync(
        RequestContext<CallToolRequestParams> call,
        [Description("One host.")] string host,
        [Description("An absolute path.")] string path,
        [Description("Text that occurs once. Empty appends, or creates the file.")] string old_text,
        [Description("Its replacement.")] string new_text,
        [Description("Why, for the approvers.")] string reason,
        [Description("The ticket ID.")] string? ticket_id = null,
        [Description("The user who can read a private file, e.g. root.")] string? become = null,
        [Description("A command to run afterward under the same approval, e.g. a reload.")] string? then = null,
        [Description("An idempotency key that you choose.")] string? request_id = null,
        [Description("How many seconds to wait.")] long wait_seconds = McpSessionWaiter.MaxWaitSecondsWithProgress)
    {
        var startedAt = time.GetTimestamp();
        var key = string.IsNullOrEmpty(request_id) ? RandomNumberGenerator.GetHexString(16, lowercase: true) : request_id;
        var opening = await api.PostAsync(CommandsPath, CreateBody("open", new() { ["path"] = path }, become));
        if (!opening.IsSuccess) return ToolResultFactory.FromErrorResponse(opening);
        var read = opening.Json["session_id"]!.GetValue<long>();
        var status = await waiter.WaitForStatusAsync(read, Math.Max(wait_seconds, MinOpenWaitSeconds), waitThroughApprovals: true, call);
        var state = status.StructuredContent?.GetProperty("state").GetString();
        if (state != "completed") return ExplainUnopened(status, state, key);
        if (await ReadFileAsync(read) is not { } file) return ToolResultFactory.ForInvalidArgument("path", "could not be read intact");
        if (MaskedTextReplacer.Replace(file.Text, old_text, new_text, out var problem) is not { } text)
            return ToolResultFactory.ForInvalidArgument("old_text", problem);
        var edit = file.CreateEdit(text);
        if (edit.Patch.Length == 0) return ToolResultFactory.ForInvalidArgument("new_text", "changes nothing");

        var body = CreateBody("edit", FormatEdit(edit, file), file.Writer ?? become);
        body["diff"] = true;
        if (!string.IsNullOrEmpty(then)) body["then"] = new JsonArray(new CommandToRun { Command = then, Hosts = [host] }.ToJson());
        var started = await api.PostAsync(CommandsPath, body);
        if (!started.IsSuccess) return ToolResultFactory.FromErrorResponse(started);
        var limit = call.Params?.ProgressToken is null ? McpSessionWaiter.MaxWaitSeconds : McpSessionWaiter.MaxWaitSecondsWithProgress;
        var remaining = Math.Clamp(wait_seconds, 0, limit) - (long)time.GetElapsedTime(startedAt).TotalSeconds;
        return await waiter.WaitForStatusAsync(started.Json["session_id"]!.GetValue<long>(), remaining, waitThroughApprovals: true, call);

        JsonObject CreateBody(string field, JsonObject value, string? user) => new()
        {
            [field] = value,
            ["hosts"] = new JsonArray(host),
            ["become"] = string.IsNullOrEmpty(user) ? null : user,
            ["reason"] = reason,
            ["ticket_id"] = string.IsNullOrEmpty(ticket_id) ? null : ticket_id,
            ["idempotency_key"] = $"{key}-{field}",
        };
    }

    private static JsonObject FormatEdit(FileEditCommand edit, OpenedFile file) => new()
    {
        ["path"] = edit.Path,
        ["version"] = edit.Version,
        ["patch"] = edit.Patch,
        ["encoding"] = edit.IsLatin1 ? "latin1" : null,
        ["undo"] = file.ShouldUndoWithPatch ? "patch" : null,
    };

    private static CallToolResult ExplainUnopened(CallToolResult status, string? state, string key)
    {
        if (status.StructuredContent is not { } content) return status;
        var summary = JsonObject.Create(content)!;
        summary["next"] = state is "failed" or "cancelled"
            ? "The file was not opened, so nothing was edited. If permission was denied, set become and use a new request_id."
            : $"This run only opens the file. To make the edit, call edit_file again with request_id {key}.";
        return ToolResultFactory.FromJson(summary, [new() { Content = [.. status.Content.Skip(1)] }]);
    }

    private async Task<OpenedFile?> ReadFileAsync(long run)
    {
        const int PageBytes = 1024 * 1024;
        using var output = new MemoryStream();
        while (true)
        {
            var page = await api.GetAsync(
                "/api/v1/executions/{id}/steps/{step}/output",
                ("id", Format(run)), ("step", "1"), ("stream", "stdout"), ("offset", Format(output.Length)), ("limit", Format(PageBytes)));
            if (!page.IsSuccess) return null;
            await output.WriteAsync(page.Utf8Body);
            if (page.Utf8Body.Length < PageBytes) return OpenedFile.Parse(Encoding.UTF8.GetString(output.ToArray()));
        }

        static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);
    }
}
