using System.Text.RegularExpressions;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.SinglePerson;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Pages;
using Cavra.Actors.UserAccounts.SignIns;

namespace Cavra.Actors.ApiHost.Endpoints.SinglePerson;

/// <summary>Shows one request to the owner, and applies it in the POST that carries their credentials, so that no reusable proof exists.</summary>
internal sealed partial class ConfirmationPage(
    ConfirmationLinkService links, IEnumerable<IConfirmationHandler> handlers, BrowserSignInService signIns, SignInForm form, PageWriter pages,
    ApiSettings settings) : IAccountPage
{
    [GeneratedRegex(@"[\p{C}\p{Zl}\p{Zp}-[\n\t]]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex InvisibleCharacter { get; }

    public async Task GetAsync(HttpContext context)
    {
        if (await FindOrRespondAsync(context) is { } request) await WriteFormAsync(context, request, Html.Empty, StatusCodes.Status200OK);
    }

    public async Task PostAsync(HttpContext context)
    {
        if (await FindOrRespondAsync(context) is not { } request) return;
        var outcome = await form.VerifyAsync(context, request.Owner, request.Purpose);
        if (outcome.User is not { } owner)
        {
            await WriteFormAsync(context, request, outcome.Problem, outcome.Status);
            return;
        }

        if (!await links.TryUseAsync(NamedResourceHelper.GetResourceName(context)))
        {
            await WriteGoneAsync(context);
            return;
        }

        var actor = owner.ToActor() with { Ip = context.Connection.RemoteIpAddress?.ToString() };
        var author = new ChangeAuthor(actor, RequestTrace.GetOrCreate(context).TraceId);
        if (await request.Handler.ApplyAsync(request.Confirmation, author, context.RequestAborted) is { } refusal)
            await pages.WriteAsync(context, "Not confirmed", Html.Format($"<p>{refusal.FormatWithFieldErrors()}</p>"), StatusCodes.Status409Conflict);
        else
            pages.Redirect(context, request.Summary.ConsolePath);
    }

    // A requester could otherwise hide or reorder parts of a command.
    private static string RevealInvisible(string text) => InvisibleCharacter.Replace(text, match => $"\\u{(int)match.Value[0]:x4}");

    private async Task<OpenRequest?> FindOrRespondAsync(HttpContext context)
    {
        if (await signIns.FindOrRedirectAsync(context) is not { } signIn) return null;
        if (await links.FindAsync(NamedResourceHelper.GetResourceName(context), signIn.User.ToActor()) is { } confirmation)
        {
            var handler = handlers.Single(candidate => candidate.Kind == confirmation.Kind);
            if (await handler.DescribeAsync(confirmation, context.RequestAborted) is { } summary)
                return new(signIn.User, confirmation, handler, summary);
        }

        await WriteGoneAsync(context);
        return null;
    }

    private Task WriteGoneAsync(HttpContext context) => pages.WriteAsync(
        context,
        "Nothing to confirm",
        Html.Format($"<p>This link has expired, is not yours, or its request has changed or ended. Approve the request again for a new link.</p>"),
        StatusCodes.Status404NotFound);

    private async Task WriteFormAsync(HttpContext context, OpenRequest request, Html problem, int status)
    {
        var details = request.Summary.Details.Append((Label: "Your comment", Text: request.Confirmation.Notes))
            .Where(detail => !string.IsNullOrEmpty(detail.Text))
            .Select(detail => Html.Format($"<dt>{detail.Label}</dt><dd><pre>{RevealInvisible(detail.Text!)}</pre></dd>"));
        var credentials = await form.RenderAsync(context, request.Owner, request.Purpose, "Confirm");
        var body = Html.Format($"""
            {problem}
            <dl class="confirmation">{Html.Join(details)}</dl>
            <p><a href="{settings.PublicPath + request.Summary.ConsolePath}">Review it in the console</a></p>
            <p class="muted">Sign in again to confirm exactly this request. Evidence records that you confirmed it yourself.</p>
            {credentials}
            """);
        await pages.WriteAsync(context, request.Summary.Title, body, status);
    }

    private sealed record OpenRequest(UserAccount Owner, Confirmation Confirmation, IConfirmationHandler Handler, ConfirmationSummary Summary)
    {
        public string Purpose => $"confirm {Confirmation.Kind} {Confirmation.Target} {Confirmation.Digest} {Confirmation.GrantSeconds}".TrimEnd();
    }
}
