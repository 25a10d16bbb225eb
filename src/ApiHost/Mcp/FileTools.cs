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
        [Description("The user who can read a private file, e.g. root. Cavra tries without it first.")] string? become = null,
        [Description("A command to run afterward under the same approval, e.g. a reload. It runs as the login user, so write sudo.")] string? then = null,
        [Description("An idempotency key that you choose.")] string? request_id = null,
        [Description("How many seconds to wait.")] long wait_seconds = McpSessionWaiter.MaxWaitSecondsWithProgress)
    {
        var startedAt = time.GetTimestamp();
        var key = string.IsNullOrEmpty(request_id) ? RandomNumberGenerator.GetHexString(16, lowercase: true) : request_id;
        var opening = CreateBody("open", new() { ["path"] = path }, become);
        var openWaitSeconds = Math.Max(wait_seconds, MinOpenWaitSeconds);
        var status = await TryOpenAsLoginUserAsync(opening, openWaitSeconds, call) ?? await OpenAsync(opening, openWaitSeconds, call);
        if (status.State != "completed") return ExplainUnopened(status, key);

        var read = status.Summary["run"]!.GetValue<long>();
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

    private static CallToolResult ExplainUnopened(McpRunStatus status, string key)
    {
        if (status.State is "failed" or "cancelled")
            status.Summary["next"] = "The file was not opened, so nothing was edited. If permission was denied, set become and use a new request_id.";
        else if (!status.Summary.ContainsKey("rejection"))
            status.Summary["next"] = $"This run only opens the file. To make the edit, call edit_file again with request_id {key}.";
        return status.ToResult();
    }

    /// <summary>Reading as another user needs an approval, which most files can do without. Returns null if this file cannot.</summary>
    private async Task<McpRunStatus?> TryOpenAsLoginUserAsync(JsonObject opening, long waitSeconds, RequestContext<CallToolRequestParams> call)
    {
        if (opening["become"] is null) return null;
        var plain = opening.DeepClone().AsObject();
        plain["become"] = null;
        plain["idempotency_key"] = $"{opening["idempotency_key"]}"[..^"open".Length] + "read";

        var preview = await api.PostAsync(CommandsPath + "/preview", plain);
        if (!preview.IsSuccess || !RunsUnasked(preview.Json)) return null;
        var status = await OpenAsync(plain, waitSeconds, call);
        return status.State is null or "failed" ? null : status;
    }

    private static bool RunsUnasked(JsonObject preview) =>
        preview["startable"]!.GetValue<bool>() && preview["steps"]!.AsArray().All(step => step!["gate"]?["automatic"]?.GetValue<bool>() == true);

    private async Task<McpRunStatus> OpenAsync(JsonObject body, long waitSeconds, RequestContext<CallToolRequestParams> call)
    {
        var started = await api.PostAsync(CommandsPath, body);
        if (!started.IsSuccess) return McpRunStatus.FromError(started);
        return await waiter.WaitAsync(started.Json["session_id"]!.GetValue<long>(), waitSeconds, waitThroughApprovals: true, call);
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
