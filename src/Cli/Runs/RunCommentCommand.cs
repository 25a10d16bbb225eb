using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run comment</c>, which lists, adds and withdraws comments on a run.</summary>
internal static class RunCommentCommand
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var text = new Argument<string?>("TEXT")
        {
            Description = "Comment text (omit to list comments)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var withdraw = new Option<string?>("--withdraw")
        {
            Description = "ID of one of your own comments to withdraw. The text of the comment is removed.",
            HelpName = "COMMENT",
        };
        var command = new Command("comment", "Comment on a run or list its comments") { id, text, withdraw };
        command.Validators.Add(result =>
        {
            if (result.GetValue(text) is not null && result.GetValue(withdraw) is not null)
                result.AddError("Specify TEXT or --withdraw, not both.");
        });
        return command.WithApiHandler(context, "operator", async call =>
        {
            var path = RunCommands.GetSessionPath(call.GetValue(id), "/comments");
            var response = (call.GetValue(text), call.GetValue(withdraw)) switch
            {
                ({ } commentText, _) => await call.Api.PostAsync(
                    path, json => json.WriteString("text", commentText), RunStartCommand.CreateIdempotencyKey(), call.CancellationToken),
                (_, { } commentId) => await call.Api.DeleteAsync($"{path}/{Uri.EscapeDataString(commentId)}", call.CancellationToken),
                _ => await PagedListReader.ReadAllPagesAsync(call, path + "?limit=200"),
            };
            if (call.Printer.IsJson) call.Printer.PrintJson(response);
            else if (response.GetByPath("items").ValueKind == JsonValueKind.Array) PrintComments(call.Printer, response);
            else PrintComment(call.Printer, response);
            return ExitCodes.Ok;
        });
    }

    private static void PrintComments(CliOutputPrinter printer, JsonElement page)
    {
        foreach (var comment in page.GetItems("items")) PrintComment(printer, comment);
        if (!page.GetItems("items").Any()) printer.PrintStatus("no comments");
    }

    private static void PrintComment(CliOutputPrinter printer, JsonElement comment)
    {
        printer.PrintLine($"{comment.GetLocalTimeText("created_at")}  {comment.GetText("author")}  ({comment.GetText("comment_id")})");
        printer.PrintIndented(comment.GetText("withdrawn_at").Length > 0
            ? $"withdrawn {comment.GetLocalTimeText("withdrawn_at")}"
            : comment.GetText("text"));
    }
}
