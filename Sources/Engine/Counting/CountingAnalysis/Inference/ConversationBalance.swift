// Compares the counted packets of each conversation with those in each layer of the network. Totals hide an unsampled
// entry where other conversations bypass the layer, or end before it.

internal import PacketCounting

/// The packets of a source to one destination in one layer.
struct Passage {
    /// Observation points of which a packet passes at most one.
    struct Layer: Hashable {
        fileprivate let number: UInt32

        static let counted = Layer(number: 0)
        static let delivery = Layer(number: 1)
        static func routers(depth: Int) -> Layer { Layer(number: 2 + UInt32(depth)) }
        static func portClass(_ index: Int) -> Layer { Layer(number: 2 + PathPosition.rawValueLimit + UInt32(index)) }
    }

    let destination: UInt32
    let layer: Layer
    var volume: Volume

    /// Orders by destination, with the counted packets first.
    var key: UInt64 { UInt64(destination) << 32 | UInt64(layer.number) }
}

struct ConversationBalance {
    /// The conversations that a layer has: their packets there, and their counted ones.
    private var layers: [Passage.Layer: (carried: Volume, counted: Double)] = [:]
    /// The excess packets of the conversations that are conclusive on their own.
    private var conclusiveExcess = 0.0

    /// A site has thousands of passages, and tens of layers.
    private static let passageDeviations = 4.75
    private static let layerDeviations = 4.0

    /// - Parameters:
    ///   - passages: all of one source.
    ///   - entryScale: the largest sampling rate of the ports that count it.
    mutating func add(_ passages: [Passage], entryScale: Double) {
        var conversation: [Passage] = []
        for passage in passages.sorted(by: { $0.key < $1.key }) {
            if passage.destination != conversation.last?.destination {
                add(conversation: conversation, entryScale: entryScale)
                conversation.removeAll(keepingCapacity: true)
            }
            if passage.layer == conversation.last?.layer {
                conversation[conversation.count - 1].volume += passage.volume
            } else {
                conversation.append(passage)
            }
        }
        add(conversation: conversation, entryScale: entryScale)
    }

    private mutating func add(conversation: [Passage], entryScale: Double) {
        let counted = conversation.first { $0.layer == .counted }?.volume.packets ?? 0
        var excess = 0.0
        for passage in conversation where passage.layer != .counted {
            // Conversations are selected by having a sample in the layer. Omitting single samples cancels that bias.
            if passage.volume.samples > 1 { layers[passage.layer, default: (Volume(), 0)].carried += passage.volume }
            if counted > 0 { layers[passage.layer, default: (Volume(), 0)].counted += counted }
            if passage.volume.deviations(above: counted, sampledAt: entryScale) > Self.passageDeviations {
                excess = max(excess, passage.volume.packets - counted)
            }
        }
        conclusiveExcess += excess
    }

    /// The packets that have entered without being counted, as far as they show.
    func excess(entryScale: Double) -> Double {
        layers.values.reduce(conclusiveExcess) { excess, layer in
            let deviations = layer.carried.deviations(above: layer.counted, sampledAt: entryScale)
            return deviations > Self.layerDeviations ? max(excess, layer.carried.packets - layer.counted) : excess
        }
    }
}
