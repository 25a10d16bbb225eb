namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>What the routes for statistics need, and the routes.</summary>
internal static class StatisticsRoutes
{
    /// <summary>Registers the handlers.</summary>
    public static void AddServices(IServiceCollection services) =>
        services.AddSingleton<RunbookStatisticsRoute>().AddSingleton<CapacityRoute>().AddHostedService<CapacitySampler>();

    /// <summary>Maps the routes.</summary>
    public static void Map(WebApplication app)
    {
        app.Services.GetRequiredService<RunbookStatisticsRoute>().Map(app);
        app.Services.GetRequiredService<CapacityRoute>().Map(app);
    }
}
