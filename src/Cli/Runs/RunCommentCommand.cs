using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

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
            var comments = call.Client.Executions[call.GetValue(id)].Comments;
            var changed = (call.GetValue(text), call.GetValue(withdraw)) switch
            {
                ({ } commentText, _) => await comments.PostAsync(new CommentRequest { Text = commentText }, call.CancellationToken),
                (_, { } commentId) => await comments[commentId].DeleteAsync(call.CancellationToken),
                _ => null,
            };
            if (changed is not null) return call.Printer.PrintResponse(changed, () => PrintComment(call.Printer, changed));
            var page = await comments.GetAllAsync(call.CancellationToken);
            return call.Printer.PrintResponse(page, () => PrintComments(call.Printer, page));
        });
    }

    private static void PrintComments(CliOutputPrinter printer, RunCommentPage page)
    {
        foreach (var comment in page.Items) PrintComment(printer, comment);
        if (page.Items.Count == 0) printer.PrintStatus("no comments");
    }

    private static void PrintComment(CliOutputPrinter printer, RunComment comment)
    {
        printer.PrintLine($"{comment.CreatedAt.ToLocalTimeText()}  {comment.Author}  ({comment.CommentId})");
        printer.PrintIndented(comment.WithdrawnAt is null ? comment.Text : $"withdrawn {comment.WithdrawnAt.ToLocalTimeText()}");
    }
}
