using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.UserAccounts.Pages;

namespace Cavra.Actors.ApiHost.Endpoints.SinglePerson;

internal static class ConfirmationPageExtensions
{
    public static IServiceCollection AddConfirmationPage(this IServiceCollection services) =>
        services.AddScoped<IConfirmationHandler, ApprovalConfirmationHandler>();

    public static void MapConfirmationPage(this IEndpointRouteBuilder routes) =>
        routes.MapAccountPage<ConfirmationPage>(ConfirmationLinkService.PathPrefix + "{id}");
}
