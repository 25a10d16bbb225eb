using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Approvals;
using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

internal static class EvidenceEndpointExtensions
{
    public static IServiceCollection AddEvidenceEndpoints(this IServiceCollection services) => services
        .AddSingleton<StreamingEvidenceLoader>()
        .AddSingleton<IApprovalStepDecryptor, ShellStateProtector>()
        .AddSingleton<EvidenceBundleWriter>()
        .AddSingleton<EvidenceReportEndpoints>();

    public static void MapEvidenceEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<EvidenceBundleEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<EvidenceReportEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<EvidenceKeyEndpoints>().Map(routes);
    }
}
