using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run comment</c>, which lists, adds and withdraws comments on a run.</summary>
internal static class RunComment
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.Id();
        var text = new Argument<string?>("TEXT")
        {
            Description = "Comment text (omit to list comments)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var withdraw = new Option<string?>("--withdraw")
        {
            Description = "Withdraw one of your comments and remove its text",
            HelpName = "COMMENT",
        };
        var command = new Command("comment", "Comment on a run or list its comments") { id, text, withdraw };
        command.Validators.Add(result =>
        {
            if (result.GetValue(text) is not null && result.GetValue(withdraw) is not null)
                result.AddError("Specify TEXT or --withdraw, not both.");
        });
        return command.Acting(context, "operator", async call =>
        {
            var path = RunCommands.Path(call.Value(id), "/comments");
            var answer = (call.Value(text), call.Value(withdraw)) switch
            {
                ({ } words, _) => await call.Api.PostAsync(path, json => json.WriteString("text", words), RunStart.NewKey(), call.Stop),
                (_, { } own) => await call.Api.DeleteAsync($"{path}/{Uri.EscapeDataString(own)}", call.Stop),
                _ => await WholeList.Read(call, path + "?limit=200"),
            };
            if (call.Printer.Json) call.Printer.Document(answer);
            else if (answer.At("items").ValueKind == JsonValueKind.Array) List(call.Printer, answer);
            else Print(call.Printer, answer);
            return ExitCodes.Ok;
        });
    }

    private static void List(Printer printer, JsonElement page)
    {
        foreach (var comment in page.Items("items")) Print(printer, comment);
        if (!page.Items("items").Any()) printer.Remark("no comments");
    }

    private static void Print(Printer printer, JsonElement comment)
    {
        printer.Line($"{comment.Time("created_at")}  {comment.Text("author")}  ({comment.Text("comment_id")})");
        printer.Block(comment.Text("withdrawn_at").Length > 0 ? $"withdrawn {comment.Time("withdrawn_at")}" : comment.Text("text"));
    }
}
