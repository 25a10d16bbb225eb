namespace Cavra.Actors.Sessions;

/// <summary>The responses that the console needs to open a large run. They are stored to avoid a replay.</summary>
/// <param name="View">The brief form of the run.</param>
/// <param name="Pages">Unfiltered pages of steps.</param>
[GenerateSerializer, Alias("cavra.session-overview"), Immutable]
public sealed record SessionOverview(SessionView View, ImmutableArray<StepPage> Pages)
{
    /// <summary>The number of steps on a page. It must equal <c>pageSize</c> in the console's <c>StepPages.tsx</c>.</summary>
    public const int PageSize = 20;

    /// <summary>Returns the result of the query, or null if the overview does not contain it.</summary>
    public StepPage? FindPage(RunPageQuery query) =>
        Pages.FirstOrDefault(page => query == new RunPageQuery { From = page.Items[0].StepNumber, Limit = PageSize });
}
